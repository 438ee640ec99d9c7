-- A script as a later release could have it. It fails if it runs twice.

alter table sm_keyed_state add column remark varchar(10);

insert into sm_schema_version (version, oldest_compatible)
	select max(version) + 1, max(version) from sm_schema_version;
