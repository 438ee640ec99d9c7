create table if not exists cart_items (cart varchar(50), item varchar(50));
