"""The examples of docs/ownership.md."""
from entries import example
from examples.common import DATABASE, SCHEMA, SHARED, SM, each_holds, held
from harness import App, equal, eventually


def transfers_keep_their_order(run, app, send, *settings, tables=""):
    settings = *settings, SHARED, "--sm.shards.services.accounts.count=4", *run.database(
        tables + "create table booking (id serial, account text, epoch bigint, transfer text)")
    sent = []
    def send_until(instance, shards):
        def step():
            sent.append(str(len(sent)))
            instance.ask("{0, 1, 2, 3}.![%s]" % (send % sent[-1]))
            return instance.ask(held("accounts") + ".size()")
        eventually(step, shards)
        step()
    def booked():
        return [run.sql(f"select transfer from booking where account = '{account}' order by id").split() for account in range(4)]
    a = run.start(app, *settings)
    each_holds(4, a, service="accounts")
    b = run.launch(app, *settings)
    send_until(a, "2")
    eventually(booked, [sent] * 4)
    a.kill()
    send_until(b, "4")
    # what the killed instance has not acknowledged comes twice
    eventually(lambda: [list(dict.fromkeys(transfers)) for transfers in booked()], [sent] * 4)


@example(App("ownership", "AccountQueue Bookkeeping", f"{SM} rabbitmq {DATABASE}"))
def rabbitmq(run, app):
    port = run.rabbitmq([f"account.{account}" for account in range(4)])
    transfers_keep_their_order(run, app, "@rabbitTemplate.convertAndSend('account.' + #this, '%s')",
                               f"--spring.rabbitmq.addresses=127.0.0.1:{port}", tables=SCHEMA)
    equal(run.sql("select count(*) from sm_shard_epoch where service = 'accounts'"), "4")


@example(App("ownership", "AccountPartition Bookkeeping", f"{SM} kafka {DATABASE}"),
         App("ownership", "Kafka", "", own="kafka org.springframework.kafka:spring-kafka-test", idle=True))
def kafka(run, app, broker):
    transfers_keep_their_order(
        run, app, "@kafkaTemplate.send('transfers', #this, 'key', '%s').get()",
        "--spring.kafka.bootstrap-servers=" + run.start(broker).ask("@broker.brokersAsString"),
        "--spring.kafka.consumer.group-id=accounts", "--spring.kafka.consumer.auto-offset-reset=earliest",
        "--spring.kafka.consumer.value-deserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer")
