import { cpSync } from 'node:fs'
import { withMermaid } from 'vitepress-plugin-mermaid'
import { inRepository, read, repository, resolveLinks, slugify } from './links.js'

// The sidebar comes from docs/README.md, where each heading begins a group.
const sidebar = read('docs/README.md').split(/^## /m).slice(1).map((section) => ({
  text: section.split('\n')[0],
  items: [...section.matchAll(/\[([^\]]+)\]\(([\w-]+)\.md\)/g)].map(([, text, page]) => ({ text, link: `/${page}` })),
}))

// People search with whole sentences. VitePress sends these functions to the browser as text, so they cannot use
// anything outside themselves.
const searchOptions = {
  // Common words would match nearly every section.
  processTerm: (word) => {
    const common = 'a after an and are can do does don for get have how i in is it my of on our still t the to was we why with'
    return common.split(' ').includes(word.toLowerCase()) ? null : word.toLowerCase()
  },
  // A short word with one letter changed is usually another word, and not a typing error.
  fuzzy: (word) => word.length > 5 && 0.2,
  boost: { title: 3, text: 2, titles: 1 },
  // The page of symptoms leads to the other pages.
  boostDocument: (address) => (address.includes('/choosing.html') ? 2 : 1),
}

function addJavadoc({ srcDir, outDir }) {
  cpSync(`${srcDir}/../target/reports/apidocs`, `${outDir}/javadoc`, { recursive: true })
}

export default withMermaid({
  title: 'sm',
  description: 'A Spring Boot starter for the problems that begin with your second instance',
  base: process.env.SM_SITE_BASE,
  // Without this empty icon, browsers would ask for a favicon.ico that does not exist.
  head: [['link', { rel: 'icon', href: 'data:,' }]],

  srcExclude: ['examples/**'],
  rewrites: { 'home.md': 'index.md' },
  outDir: '../target/site',
  buildEnd: addJavadoc,

  markdown: {
    anchor: { slugify },
    // As on GitHub, text in braces is text.
    attrs: { disable: true },
    config: (markdown) => markdown.core.ruler.after('inline', 'links', resolveLinks),
  },

  themeConfig: {
    sidebar,
    outline: [2, 3],
    nav: [
      { text: 'Documentation', link: '/README' },
      // The target keeps VitePress from loading the Javadoc as one of its own pages.
      { text: 'Javadoc', link: '/javadoc/index.html', target: '_self' },
      { text: 'Changelog', link: inRepository('CHANGELOG.md') },
      { text: 'Source', link: repository },
    ],
    search: {
      provider: 'local',
      options: { detailedView: true, miniSearch: { searchOptions } },
    },
  },
})
