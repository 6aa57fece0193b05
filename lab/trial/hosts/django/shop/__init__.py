"""A shop with Django and Celery, as docs/python.md describes them."""
