"""Programs in the shapes of public code, with the decorators and the rows of real libraries."""

import asyncio
import functools

import pytest
from claviger.testing import MemoryServer

pytestmark = pytest.mark.recipe


def test_a_lock_works_above_each_decorator_that_wraps_its_function():
    import pydantic
    import tenacity
    import wrapt

    traced = wrapt.decorator(lambda function, _, arguments, keywords: function(*arguments, **keywords))
    with MemoryServer() as memory:
        for below in tenacity.retry(), traced, pydantic.validate_call, functools.cache, functools.singledispatch:

            @memory.connect().lock("a")
            @below
            def is_locked(_):
                return memory.is_held("a")

            assert is_locked(1), below


def test_E6_a_job_that_returns_a_row_or_a_lazy_query_of_tortoise_runs_once(monkeypatch):
    from tortoise import Model, Tortoise, fields

    class Invoice(Model):
        id, amount = fields.IntField(primary_key=True), fields.IntField(default=100)

    monkeypatch.setitem(globals(), "Invoice", Invoice)

    async def returns_a_row(_):
        return await Invoice.create()

    async def returns_a_query(_):
        return Invoice.bulk_create([Invoice()])

    async def main(memory):
        await Tortoise.init(db_url="sqlite://:memory:", modules={"shop": [__name__]})
        try:
            await Tortoise.generate_schemas()
            row = await Invoice.create()
            for _ in range(3):
                for task in returns_a_row, returns_a_query:
                    await memory.connect().once("bill", task.__name__).run_async(task)
                await asyncio.to_thread(memory.connect().once("bill", "in a thread").run, lambda _: row)
            return await Invoice.all().count()
        finally:
            await Tortoise.close_connections()

    with MemoryServer() as server:
        assert asyncio.run(main(server)) == 3
