"""The examples of docs/retries.md."""
from entries import example
from examples.common import DATABASE, SM, each_holds
from harness import App, equal, fails
from pages import block, code


@example(App("retries", "Wallets WalletController database.yml", f"{SM} webmvc {DATABASE}"), block("retries", "curl"))
def wallet(run, app, deposit):
    command, answer = run.text(deposit), [code("retries", '{"accepted"')]
    settings = run.database()
    a, b = run.start(app, *settings), run.start(app, *settings)
    each_holds(32, a, b)
    for instance in a, b:
        equal(run.shell(command, at=instance), answer)
    a.kill()
    equal(run.shell(command, at=b), answer)
    fails(lambda: run.shell(command.replace("cents=2000", "cents=1"), at=b), "422")
    payment = command.replace("cents=2000", "cents=-500").replace("8e03978e", "00000000")
    equal(run.shell(payment, at=b), ['{"accepted":true,"balance":1500}'])


@example(block("retries", "with booked"))
def wallet_in_one_statement(run, statement):
    run.database("""create table wallet (id, balance) as values ('ada', 700);
        create table request (wallet text, id text, cents bigint, balance bigint, primary key (wallet, id))""")
    payment = run.text(statement)
    run.sql(payment.replace("request-1", "request-0"))
    run.sql(payment)
    run.sql("update wallet set balance = balance + 1000")
    fails(lambda: run.sql(payment), "request_pkey")
    equal(run.sql("select balance from request order by id").split(), ["200"])
    equal(run.sql("select balance from wallet").split(), ["1200"])
