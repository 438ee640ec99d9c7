-- The state of each shard, in pieces.

create table if not exists sm_shard_state (
	service varchar(200) not null,
	shard varchar(200) not null,
	epoch bigint not null,
	piece int not null,
	data bytea,
	primary key (service, shard, epoch, piece)
);
