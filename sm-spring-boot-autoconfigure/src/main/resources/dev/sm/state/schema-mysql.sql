-- The state of each shard, in pieces.

create table if not exists sm_shard_state (
	service varchar(200) not null,
	shard varchar(200) not null,
	epoch bigint not null,
	piece int not null,
	data mediumblob,
	primary key (service, shard, epoch, piece)
) engine = InnoDB row_format = dynamic default character set utf8mb4 collate utf8mb4_bin;
