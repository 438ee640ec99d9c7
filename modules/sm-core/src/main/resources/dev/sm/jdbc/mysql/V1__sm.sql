-- The tables of sm in the application's database, for MySQL and MariaDB.

-- One row for each script that has run. oldest_compatible is the oldest version whose
-- releases of sm may still use the tables after that script.

create table if not exists sm_schema_version (
	version int not null primary key,
	oldest_compatible int not null
) engine = InnoDB;

-- The coordination store: its keys, the sessions of the instances, and its revision.

create table if not exists sm_key (
	entry_key varbinary(1024) not null primary key,
	entry_value mediumblob,
	revision bigint not null,
	session_id varchar(36),
	index sm_key_revision (revision),
	index sm_key_session (session_id)
) engine = InnoDB row_format = dynamic;

create table if not exists sm_session (
	id varchar(36) not null primary key,
	ttl_millis bigint not null,
	renewals bigint not null
) engine = InnoDB row_format = dynamic;

create table if not exists sm_store (
	id int not null primary key,
	revision bigint not null,
	oldest bigint not null,
	server varchar(100) not null
) engine = InnoDB row_format = dynamic;

insert ignore into sm_store (id, revision, oldest, server) values (1, 1, 1, '');

-- The highest epoch of each shard, for fenced transactions. Names compare as bytes.

create table if not exists sm_shard_epoch (
	service varchar(200) not null,
	shard varchar(200) not null,
	epoch bigint not null,
	primary key (service, shard)
) engine = InnoDB row_format = dynamic default character set utf8mb4 collate utf8mb4_bin;

-- The values of keyed states. key_hash is the SHA-256 hash of the key, so a key may have any
-- length, and no collation applies. Keys are UTF-8, values are JSON, and written_at counts
-- milliseconds since 1970.

create table if not exists sm_keyed_state (
	service varchar(200) not null,
	state varchar(100) not null,
	key_hash varchar(64) not null,
	entry_key longblob not null,
	entry_value longblob,
	version bigint not null,
	written_at bigint not null default 0,
	primary key (service, state, key_hash)
) engine = InnoDB row_format = dynamic default character set utf8mb4 collate utf8mb4_bin;

-- Messages and timers that have not been handled yet. key_hash is the same as for states.
-- seq orders the messages of a key, and is a negative hash of the name for a timer. Keys and
-- names of timers are UTF-8, payloads are JSON, and times count milliseconds since 1970.
-- context is reserved for values of the sender's thread, such as its tenant.

create table if not exists sm_message (
	key_hash varchar(64) not null,
	seq bigint not null auto_increment,
	id varchar(36) not null,
	service varchar(200) not null,
	inbox varchar(100) not null,
	timer boolean not null,
	entry_key longblob not null,
	timer_name longblob,
	shard int not null,
	shard_count int not null,
	due_at bigint not null,
	next_at bigint not null,
	attempts int not null,
	payload longblob not null,
	trace text,
	context mediumtext,
	error text,
	postponed boolean default false not null,
	wake_ups int default 0 not null,
	primary key (key_hash, service, inbox, seq),
	key by_seq (seq),
	key by_next_at (service, inbox, timer, shard_count, shard, next_at),
	key by_key_timers (key_hash, service, inbox, timer, next_at)
) engine = InnoDB row_format = dynamic default character set utf8mb4 collate utf8mb4_bin;

-- Tables from before version 1 hash their keys in another way, so sm would not find their data.
-- This statement fails on such a table of messages, and records version 0 for earlier states.

insert into sm_schema_version (version, oldest_compatible)
	select case when exists (select key_hash from sm_keyed_state) then 0 else 1 end, 1 from dual
	where not exists (select version from sm_schema_version)
	and not exists (select timer_name from sm_message);
