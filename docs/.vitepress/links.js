// The pages are written for GitHub. This file makes their links work on the site too.
import { existsSync, readFileSync } from 'node:fs'
import { posix } from 'node:path'

const file = (path) => new URL(`../../${path}`, import.meta.url)

export const read = (path) => readFileSync(file(path), 'utf8')

export const repository = read('pom.xml').match(/<sm.project.url>(.*)</)[1]

export const inRepository = (path) => `${repository}/blob/${process.env.GITHUB_SHA ?? 'main'}/${path}`

/** Returns the anchor that GitHub gives a heading. */
export const slugify = (heading) => heading.toLowerCase().replace(/[^\w\- ]/g, '').replaceAll(' ', '-')

const anchors = (path) => [...read(path).matchAll(/^#+ (.*)/gm)].map(([, heading]) => slugify(heading))

const isPage = (path) => /^docs\/(?!examples\/).*\.md$/.test(path)

// VitePress itself checks neither anchors nor links to files that are not pages.
function resolve(page, href) {
  const [target, anchor] = href.split('#')
  const path = target ? posix.join(posix.dirname(page), target) : page
  if (!existsSync(file(path)) || (anchor && !anchors(path).includes(anchor))) {
    throw new Error(`${page} has a dead link: ${href}`)
  }
  const hash = anchor ? `#${anchor}` : ''
  if (path === 'README.md') {
    return `/${hash}`
  }
  return (isPage(path) ? path.replace('docs/', '/') : inRepository(path)) + hash
}

/** Fails on a dead link, and leads links to anything but a page to the repository. */
export function resolveLinks({ tokens, env }) {
  const home = ['home.md', 'index.md'].includes(env.relativePath)
  const page = home ? 'README.md' : `docs/${env.relativePath}`
  for (const token of tokens.flatMap((block) => block.children ?? [])) {
    if (token.type === 'link_open' && !/^\w+:/.test(token.attrGet('href'))) {
      token.attrSet('href', resolve(page, token.attrGet('href')))
    }
    if (token.type === 'image' && home) {
      token.attrSet('src', token.attrGet('src').replace(/^docs\//, './'))
    }
  }
}
