with booked as (
  update wallet set balance = balance - 500 where id = 'ada' and balance >= 500 returning balance
)
insert into request (wallet, id, cents, balance)
select 'ada', 'request-1', -500, (select balance from booked) returning balance;
