"""The examples of docs/jobs.md and docs/switching.md."""
from entries import example
from examples.common import DATABASE, DEVICES, JOBS, MANAGER, SHARED, SM, TENANTS, each_holds, printed
from harness import App, equal, eventually
from pages import code


def invoices_go_out_once(job, *instances):
    eventually(lambda: instances[0].ask(f"{JOBS}.status('{job}').nextRun"), "2026-01-01T03:00:00Z")
    equal(printed("Sending invoices", *instances), 0)
    for each in instances:
        each.ask("@time.strikeThree()")
    eventually(lambda: {each.ask(f"{JOBS}.status('{job}').nextRun") for each in instances}, {"2026-01-02T03:00:00Z"})
    eventually(lambda: printed("Sending invoices", *instances), 1)


@example(App("jobs", "Billing DevicePoller TenantReports Thermometers Time", f"{SM} {DATABASE}"))
def jobs(run, app):
    a, b = run.two(app, SHARED, *run.database(DEVICES + TENANTS))
    each_holds(2, a, b, service="devices")
    invoices_go_out_once("Billing.sendInvoices", a, b)
    def reports():
        return [b.ask(f"{JOBS}.status('report', '{tenant}').nextRun")[11:16] for tenant in (1, 42)]
    eventually(reports, ["06:00", "07:00"])
    run.sql("update tenant set schedule = '0 30 9 * * *' where id = 1")
    b.ask(f"{MANAGER}.forService('tenants').refresh()")
    eventually(reports, ["09:30", "07:00"])
    eventually(lambda: printed("Polling", a) and printed("Polling", b))
    a.kill()
    run.sql("delete from reading; insert into device values ('attic')")
    b.ask(f"{MANAGER}.forService('devices').refresh()")
    eventually(lambda: run.sql("select count(distinct device) from reading"), "5")


def releases(old, new, library):
    """The other libraries do not read the Clock bean, so the old release runs each second."""
    return (App("jobs", old, DATABASE, own=library, replace=("0 0 3 * *", "* * * * *")),
            App("jobs", f"{new} Time", f"{SM} {DATABASE}", own=library))


def deploy(run, old, new, *settings):
    before = run.start(old, *settings)
    eventually(lambda: printed("Sending invoices", before))
    after = run.start(new, SHARED, *[each for each in settings if "initialize-schema" not in each])
    before.stop()
    return after


@example(*releases("ShedLockBilling Locks", "SwitchingBilling Locks", "net.javacrumbs.shedlock:shedlock-spring:7.12.0 "
                   "net.javacrumbs.shedlock:shedlock-provider-jdbc-template:7.12.0"),
         App("jobs", "Billing Time", f"{SM} {DATABASE}", replace=("@ShardScheduled(", '@ShardScheduled(name = "invoices", ')))
def from_shedlock(run, old, new, without_lock):
    database = run.database("create table shedlock (name text primary key, lock_until timestamp, locked_at timestamp, locked_by text)")
    a = deploy(run, old, new, *database)
    run.sql("delete from shedlock")
    invoices_go_out_once("invoices", a)
    equal(run.sql("select name from shedlock"), "invoices")
    b = run.start(without_lock, SHARED, *database)
    a.stop()
    # its class is another one, but the name keeps the history
    eventually(lambda: b.ask(f"{JOBS}.status('invoices').lastSuccess"), "2026-01-01T03:00:00Z")


@example(App("jobs", "RegisteredBilling", DATABASE), App("jobs", "ConfiguredBilling Time", f"{SM} {DATABASE}"))
def from_scheduling_configurer(run, old, new):
    database = run.database()
    before = run.start(old, "--billing.cron=* * * * * *", *database)
    eventually(lambda: printed("Sending invoices", before))
    before.stop()
    invoices_go_out_once("invoices", *run.two(new, SHARED, "--billing.cron=0 0 3 * * *", *database))


@example(*releases("DbSchedulerBilling", "Billing", "com.github.kagkarlsson:db-scheduler-spring-boot-4-starter:16.12.0"),
         App("jobs", "Billing Time", f"{SM} {DATABASE}", replace=('cron = "0 0 3 * * *"', code("switching", 'cron = "-"')), idle=True))
def from_db_scheduler(run, old, new, switched_off):
    database = run.database(
        """create table scheduled_tasks (task_name text, task_instance text, task_data bytea, execution_time timestamptz,
        picked boolean, picked_by text, last_success timestamptz, last_failure timestamptz, consecutive_failures int,
        last_heartbeat timestamptz, version bigint, priority smallint, primary key (task_name, task_instance))""")
    between = deploy(run, old, switched_off, "--db-scheduler.polling-interval=1s", *database)
    a = run.start(new, SHARED, *database)
    between.stop()
    equal(run.sql("delete from scheduled_tasks returning task_name"), "invoices")
    invoices_go_out_once("Billing.sendInvoices", a)


@example(*releases("QuartzBilling", "Billing", "quartz"))
def from_quartz(run, old, new):
    quartz = "--spring.quartz.properties.org.quartz"
    a = deploy(run, old, new, *run.database(), "--spring.quartz.job-store-type=jdbc", "--spring.quartz.jdbc.initialize-schema=always",
               f"{quartz}.jobStore.isClustered=true", f"{quartz}.scheduler.instanceId=${{random.uuid}}",
               f"{quartz}.jobStore.driverDelegateClass=org.quartz.impl.jdbcjobstore.PostgreSQLDelegate")
    equal(a.ask("@quartzScheduler.deleteJob(T(org.quartz.JobKey).jobKey('invoices'))"), "true")
    equal(run.sql("select count(*) from qrtz_triggers"), "0")
    invoices_go_out_once("Billing.sendInvoices", a)
