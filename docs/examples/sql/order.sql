\use db1
UPDATE stock SET amount = amount - 1 WHERE item = 'lamp';
\use db2
INSERT INTO orders VALUES ('lamp', 19.95);
COMMIT;
