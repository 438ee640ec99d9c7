create table if not exists SM_KEY (
	entry_key bytea not null primary key,
	entry_value bytea,
	revision bigint not null,
	session_id varchar(36)
);

create index if not exists SM_KEY_REVISION on SM_KEY (revision);

create index if not exists SM_KEY_SESSION on SM_KEY (session_id);

create table if not exists SM_SESSION (
	id varchar(36) not null primary key,
	ttl_millis bigint not null,
	renewals bigint not null
);

create table if not exists SM_STORE (
	id int not null primary key,
	revision bigint not null,
	oldest bigint not null,
	server varchar(100) not null
);

insert into SM_STORE (id, revision, oldest, server) values (1, 1, 1, '') on conflict do nothing;
