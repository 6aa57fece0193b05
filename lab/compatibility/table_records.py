"""Dumps and loads DynamoDB tables, and writes the fixture with the records and revocations of the layout native."""
import json
import time
from pathlib import Path

import jobs
from client import Client
from content import name, nothing, write_records
from place import Json, Place, require

TABLE = "records"
# The attributes with the end of a record, and their units in a second.
ENDS = {"endsMillis": 1000, "expires": 1, "expireAt": 1}


def dump(place: Place, data: Path, table: str) -> None:
    described = place.dynamodb("DescribeTable", TableName=table)["Table"]
    scan = place.dynamodb("Scan", TableName=table, ConsistentRead=True)
    require("LastEvaluatedKey" not in scan, "the table has more than one page")
    data.mkdir(exist_ok=True)
    content = {"TableName": table, "KeySchema": described["KeySchema"],
               "AttributeDefinitions": described["AttributeDefinitions"], "Items": scan["Items"]}
    (data / f"{table}.json").write_text(json.dumps(content, indent=1, sort_keys=True, ensure_ascii=False), "utf-8")


def load(place: Place, data: Path, table: str, postponed_seconds: int = 0) -> None:
    content = json.loads((data / f"{table}.json").read_text("utf-8"))
    items = content.pop("Items")
    place.dynamodb("CreateTable", BillingMode="PAY_PER_REQUEST", **content)
    for item in items:
        if postponed_seconds and "payload" in item:
            for end in ENDS.keys() & item.keys():
                item[end] = {"N": str(int(item[end]["N"]) + postponed_seconds * ENDS[end])}
        place.dynamodb("PutItem", TableName=table, Item=item)


def url(place: Place) -> str:
    return f"dynamodb:{TABLE}?endpoint={place.endpoint}&label=job"


def write(place: Place, data: Path, lifetime: int) -> Json:
    expected: Json = {**nothing("dynamodb-records"), "history": None, "tokens": None}
    place.emulator()
    place.claviger("table", "create", TABLE, "--endpoint-url", place.endpoint)
    jobs.write(place, url(place), expected)
    expected["made"] = int(time.time())
    client = Client(place)
    client("connect", url(place))
    write_records(client, expected, lifetime)
    for kind in "lock", "3/5":
        lock = name("revoked")
        expected["highest_token"] = client.take(lock, kind, lifetime)
        place.quickly("unlock", "--url", url(place), lock, "--all")
    expected["locks"] = json.loads(place.quickly("ls", "--url", url(place), "--json"))["locks"]
    for revoked in expected["locks"]:
        del revoked["holders"][0]["lease_left_seconds"]
    dump(place, data, TABLE)
    return expected
