\use db1
CREATE TABLE totals (shop TEXT PRIMARY KEY, cents INTEGER);
\use db2
CREATE TABLE progress (next INTEGER);
INSERT INTO progress VALUES (0);
COMMIT;
