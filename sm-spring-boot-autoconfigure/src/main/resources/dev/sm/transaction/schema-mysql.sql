-- The highest epoch of each shard, for fenced transactions. Names compare as bytes.

create table if not exists sm_shard_epoch (
	service varchar(200) not null,
	shard varchar(200) not null,
	epoch bigint not null,
	primary key (service, shard)
) engine = InnoDB row_format = dynamic default character set utf8mb4 collate utf8mb4_bin;
