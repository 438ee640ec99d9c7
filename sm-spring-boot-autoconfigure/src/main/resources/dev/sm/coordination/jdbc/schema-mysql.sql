create table if not exists SM_KEY (
	entry_key varbinary(1024) not null primary key,
	entry_value mediumblob,
	revision bigint not null,
	session_id varchar(36),
	index SM_KEY_REVISION (revision),
	index SM_KEY_SESSION (session_id)
) engine = InnoDB row_format = dynamic;

create table if not exists SM_SESSION (
	id varchar(36) not null primary key,
	ttl_millis bigint not null,
	renewals bigint not null
) engine = InnoDB row_format = dynamic;

create table if not exists SM_STORE (
	id int not null primary key,
	revision bigint not null,
	oldest bigint not null,
	server varchar(100) not null
) engine = InnoDB row_format = dynamic;

insert ignore into SM_STORE (id, revision, oldest, server) values (1, 1, 1, '');
