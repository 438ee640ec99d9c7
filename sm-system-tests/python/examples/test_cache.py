"""The examples of docs/cache.md."""
from entries import example
from examples.common import BOOTS, CACHE, DATABASE, MANAGER, SHARED, SM, each_holds, held, reads, sender, write
from harness import App, equal, eventually, fails
from pages import code

CACHEABLE = "--sm.cache.spring.enabled=true"


def books_are_shared(a, b):
    cached = "@cacheManager.getCache('books').get('1')?.get()"
    book = eventually(lambda: a.ask("@books.book('1')"))
    eventually(lambda: b.ask(cached), book)
    b.ask("@books.forget('1')")
    eventually(lambda: a.ask(cached), "null")


def verbs(instance):
    each_holds(1, instance, service="leader")
    instance.ask(f"@cacheSnippets.verbs(#shard = {held('leader')}[0])")
    equal(instance.ask(f"{CACHE}.get('state:leader', T(String))"), '{"name":"Grace"}')


@example(App("cache", "Books CacheSnippets Leader", f"{SM} cache data-redis jackson {DATABASE}",
             own="data-jpa com.github.ben-manes.caffeine:caffeine"))
def cache_in_database(run, app):
    # with this, the database waits for JPA, and JPA for the cache manager
    settings = SHARED, CACHEABLE, "--spring.jpa.defer-datasource-initialization=true", *run.database()
    a = run.start(app, *settings, "--sm.participant.id=a")
    write(a, "connected")
    verbs(a)
    b = run.start(app, *settings, f"--{code('cache', 'spring.cache.redis.enable')}=true")
    books_are_shared(a, b)
    assert int(b.ask("@cacheManager.getCache('books').statistics.hits")) > 0
    a.ask(f"{MANAGER}.forService('leader').drain('a')")
    verbs(b)
    equal(a.ask(f"{CACHE}.get('visits', T(String))"), "2")
    fails(lambda: a.ask("@cacheSnippets.verbs(#shard)"), "StaleEpochException")


@example(App("cache", "UserEdits", f"{SM} data-redis jackson", own=DATABASE, idle=True))
def edit_of_cached_data(run, app):
    redis = run.redis("cache")
    a = run.start(app, f"--spring.data.redis.port={redis.port}", *run.database("create table users (id, name) as values (1, 'Ada')"))
    a.ask(f"{CACHE}.set('user:1', 'Ada')")
    a.ask("@userEdits.rename(1, 'Grace')")
    equal(a.ask(f"{CACHE}.get('user:1', T(String))"), "null")
    redis.stop()
    fails(lambda: a.ask("@userEdits.rename(1, 'Linus')"), "delete of a key")
    equal(run.sql("select name from users"), "Grace")


@example(*[App("cache", "Books", f"{sm} cache data-redis", idle=True) for sm in ("", SM)])
def from_redis_cache_manager(run, old, new):
    redis = f"--spring.data.redis.port={run.redis('cache').port}"
    a, b = run.start(old, redis), run.start(new, redis, CACHEABLE)
    books_are_shared(a, b)
    books_are_shared(b, a)


def pools(run, app):
    sessions = run.nodes(1, 2)
    certificate, key = run.certificate()
    pages = run.redis("plain", "--tls-port", run.port("10.0.0.3:6380"), "--tls-cert-file", certificate, "--tls-key-file", key,
                      "--tls-auth-clients", "no", "--user", "pages", "on", ">secret", "~*", "+@all")
    a = run.start(app, CACHEABLE, "--PAGES_PASSWORD=secret")
    write(a, "connected")
    verbs(a)
    a.ask("@books.book('1')")
    assert 0 < int(pages("ttl", "books::1")) <= 600
    a.ask("@stringRedisTemplate.opsForValue().set('page:7', 'home')")
    eventually(lambda: a.ask("getBean(T(dev.sm.cache.ShardedTemplates)).get('sessions').set('7', 'ada')"))
    def stored():
        return pages("get", "page:7"), "".join(node("get", "session:7") for node in sessions)
    equal(stored(), ("home", "ada"))
    eventually(lambda: a.ask("@sessions.end('7')"))
    equal(stored(), ("", ""))


def with_jedis(run, app):
    sender(run.start(app, "--sm.coordination.type=redis", "--spring.data.redis.client-type=jedis",
                     f"--spring.data.redis.port={run.redis('store').port}"))


# their versions of Lettuce and Jedis differ much
for boot in BOOTS:
    example(App("cache", "pools.yml Sessions Books CacheSnippets RedisOnAPool Leader", f"{SM} cache data-redis jackson", boot=boot),
            name=f"pools_boot_{boot[:3].replace('.', '_')}")(pools)
    example(App("coordination-stores", "Outbox", f"{SM} data-redis", own="redis.clients:jedis", boot=boot),
            name=f"jedis_boot_{boot[:3].replace('.', '_')}")(with_jedis)


@example(App("cache", "two-nodes.yml", f"{SM} data-redis com.github.ben-manes.caffeine:caffeine", idle=True))
def near_cache(run, app):
    nodes = run.nodes(1, 2)
    a, b = run.two(app, "--sm.shards.count=0", "--sm.cache.pools.default.near-cache.enabled=true")
    write(a, "old")
    def reads_from_memory():
        for node in nodes:
            node("config", "resetstat")
        reads(b, "old")
        return all("keyspace_hits:0" in node("info", "stats") for node in nodes)
    eventually(reads_from_memory)
    write(a, "new")
    reads(b, "new")
