\use db1
CREATE TABLE stock (item TEXT PRIMARY KEY, amount INTEGER CHECK (amount >= 0));
INSERT INTO stock VALUES ('lamp', 3);
\use db2
CREATE TABLE orders (item TEXT, price DECIMAL);
COMMIT;
