select create_distributed_table('sm_keyed_state', 'key_hash', shard_count => 4);
select create_distributed_table('sm_message', 'key_hash', colocate_with => 'sm_keyed_state');
select create_distributed_table('sm_receipt', 'key_hash', colocate_with => 'sm_keyed_state');
select citus_add_local_table_to_metadata('posting');
alter role current_user set lock_timeout = '30s';
