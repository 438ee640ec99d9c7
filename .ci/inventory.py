"""The blocks that no entry of .ci/examples runs, and all procedures in prose.

A runner is an entry, a test, or a script that .ci/run calls. A new block or numbered list fails the check until it has a
runner or a reason. Steps within a paragraph cannot be detected: add them yourself.
"""
from pages import BLOCKS, block, check_blocks, check_procedures, check_runners

BLOCKS_RUN_ELSEWHERE = {
    block("coordination-stores", "key_prefix"): "ConsulCoordinationTests#ownsShardsWithTheDocumentedPolicy",
    block("requests", "service_prefix"): "ConsulCoordinationTests#registersTheApplicationWithWhatSmKnowsOfIt",
    block("production", "-Paot"): "src/it/aot/run.sh",
    block("production", "-XX:SharedArchiveFile"): "src/it/aot/run.sh",
    block("production", "-XX:AOTCache"): "src/it/aot/run.sh",  # if the machine has Java 25
}

BLOCKS_NOT_RUN = {
    block("README", "flowchart"): "a diagram",
    block("testing", "class OneOfEach"): "needs Docker. It is compiled; TestcontainersTests tests @ServiceConnection on fake containers",
    block("testing", "class TwoNodes"): "needs Docker. It is compiled; ConnectionDetailsTests tests such beans without containers",
    block("testing", "dev.sm.pool:"): "needs Docker. DockerComposeTests reads its names, images and labels, but starts no image",
}

PROCEDURES = {
    "README: Try it": "demo DemoTests",
    "README: Add it to your application": "readme_alone readme_boot_4.1",
    "tutorial: Tutorial: three instances in ten minutes": "tutorial",
    "jobs: How to switch": "from_shedlock from_db_scheduler from_quartz",
    "jobs: From ShedLock": "from_shedlock",
    "jobs: From db-scheduler": "from_db_scheduler",
    "jobs: From Quartz": "from_quartz",
    "jobs: Shutdown": "JobRunTests#drainWaitsForARunWhileOtherJobsGoOn",
    "state: Keep state": "state_in_memory state_durable",
    "state: Keep state when all instances stop": "state_in_memory",
    "ownership: Elect a leader": "ownership",
    "testing: Switch jobs off": "JobSwitchTests",
    "cache: Set up": "readme_alone cache_in_database from_redis_cache_manager",
    "cache: @Cacheable": "from_redis_cache_manager cache_in_database SpringCacheTests#servesAManagerOfTheApplication",
    "cache: Use sm as a cache only": "near_cache",
    "cache: Change the configuration at runtime": "PoolRefreshWiringTests",
    "cache-nodes: Requirements": "resharding MigrationRightsTests",
    "cache-nodes: Add a node": "resharding RunbookTests",
    "cache-nodes: Change the hashing algorithm": "resharding",
    "cache-nodes: If the store or a node loses its data": "resharding",
    "cache-nodes: Share nodes": "resharding PoolDataSafetyTests",
    "cache-nodes: Check with your own keys": "from_twemproxy resharding",
    "cache-nodes: From twemproxy": "from_twemproxy",
    "cache-nodes: From your own sharding code": "resharding",
    "cache-nodes: From ShardedJedis": "HandShardedTests#shardedJedis",
    "cache-nodes: From spymemcached": "MemcachedVectorTests",
    "cache-nodes: From ShardedKV": "ShardedKvUpgradeTests",
    "coordination-stores: Tables": "own_tables",
    "coordination-stores: Restore a store": "store_etcd",
    "coordination-stores: Copy a store": "LostAndCopiedDataTests#addressesCountInTheOriginalAndNotInACopy",
    "coordination-stores: Redis": "store_redis",
    "coordination-stores: etcd": "store_etcd",
    "coordination-stores: Consul": "store_consul",
    "coordination-stores: Embedded Raft": "store_raft",
    "coordination-stores: Failures": "raft_pods RaftGroupTests",
    "coordination-stores: Kubernetes": "raft_pods",
    "operations: What happens when something fails": "operations PoisonTests#resumedShardIsTriedAgain",
    "operations: Drain an instance": "operations",
    "production: Kubernetes": "store_etcd",
    "production: How a pod stops": "OrderlyStopTests",
    "production: Upgrading": "RollingRestartTests",
    "production: Change a job": "from_shedlock from_db_scheduler",
    "production: Change the number of shards": "ShardCountStateTests",
    "production: Change the coordination store": "state_durable",
    "security: Forwarded requests": "store_etcd",
    "services/keys-and-leases: Keys and leases": "store_raft RaftHttpTests",
    "services/pushgateway: Pushgateway proxy": "pushgateway",
    "services/pushgateway: When Pushgateways change": "PushgatewayLayerTests",
    "examples/carts/README: An ordinary web application": "RollingRestartTests",
}

# where a heading is in both tables, this one names the part that is left out
PROCEDURES_NOT_RUN = {
    "README: Try it": "the build before &&: it takes minutes, and .ci/run has built the same jar",
    "state: Keep state": "taking values over from another state: the page leaves that code to the reader",
    "cache: @Cacheable": "the bean for Hibernate's second-level cache: sm has no part in it",
    **{f"cache-nodes: From {client}": "the old client itself: tests check only that sm places keys as it does"
       for client in ("ShardedJedis", "spymemcached", "ShardedKV")},
    **{f"{page}: Kubernetes": "what the cluster does, such as preStop and disruption budgets: it needs Kubernetes"
       for page in ("production", "coordination-stores")},
    "production: Upgrading": "two releases side by side: there is no release yet",
    "production: From earlier snapshots": "no earlier snapshot was published",
    "services/pushgateway: Pushgateway proxy": "the sample as the proxy: the entry starts a smaller application with the same profile file",
    "examples/carts/README: An ordinary web application": "compare.py: it needs nginx, and uploads 1 GB",
}

OTHER_NUMBERED_LISTS = "architecture: Ownership", "production: Checklist", "security: Checklist"


def check(entries, used):
    listed = {*BLOCKS_RUN_ELSEWHERE, *BLOCKS_NOT_RUN}
    check_blocks(used, listed)
    check_procedures({*PROCEDURES, *PROCEDURES_NOT_RUN, *OTHER_NUMBERED_LISTS})
    check_runners(" ".join([*BLOCKS_RUN_ELSEWHERE.values(), *PROCEDURES.values()]).split(), entries)
    print(f"{len(BLOCKS)} blocks: {len(BLOCKS) - len(listed)} have an entry, {len(BLOCKS_RUN_ELSEWHERE)} run elsewhere, "
          f"{len(BLOCKS_NOT_RUN)} do not run", flush=True)
