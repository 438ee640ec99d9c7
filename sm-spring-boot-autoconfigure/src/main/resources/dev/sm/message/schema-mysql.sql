-- Messages and timers that have not been handled yet. key_hash is a SHA-256 hash of service,
-- inbox and key. seq orders the messages of a key, and is a negative hash of the name for a
-- timer. Keys are UTF-8, payloads are JSON, and times count milliseconds since 1970.

create table if not exists sm_message (
	key_hash varchar(64) not null,
	seq bigint not null auto_increment,
	id varchar(36) not null,
	service varchar(200) not null,
	inbox varchar(100) not null,
	timer boolean not null,
	entry_key longblob not null,
	shard int not null,
	shard_count int not null,
	due_at bigint not null,
	next_at bigint not null,
	attempts int not null,
	payload longblob not null,
	trace text,
	error text,
	postponed boolean default false not null,
	wake_ups int default 0 not null,
	primary key (key_hash, seq),
	key by_seq (seq),
	key by_next_at (service, inbox, timer, next_at),
	key by_key_timers (key_hash, timer, next_at)
) engine = InnoDB row_format = dynamic default character set utf8mb4 collate utf8mb4_bin;
