"""``distlab sql``: scripts and a prompt for lab 4's databases."""
