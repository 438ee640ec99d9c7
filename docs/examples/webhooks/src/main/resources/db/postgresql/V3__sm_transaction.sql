-- The highest epoch of each shard, for fenced transactions.

create table if not exists sm_shard_epoch (
	service varchar(200) not null,
	shard varchar(200) not null,
	epoch bigint not null,
	primary key (service, shard)
);
