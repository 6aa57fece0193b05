"""Writes and checks the handle of `claviger acquire`, whose lock a pipeline holds through an upgrade."""
import json

from content import HOUR, name
from place import Json, Place, require


def write(place: Place, url: str) -> Json:
    """Takes a lock for some hours, and returns it with the content of its handle's file."""
    lock, file = name("pipeline"), place.folder / "handle"
    file.unlink(missing_ok=True)
    token = place.claviger("acquire", "--url", url, "--lease", "5h", "--handle", file, lock)
    return {"lock": lock, "token": int(token), "text": file.read_text("ascii")}


def check(place: Place, url: str, handle: Json) -> None:
    """Requires that the handle extends its lease, keeps its token, and frees its lock."""
    lock, file = handle["lock"], place.folder / "handle"
    file.write_text(handle["text"], "ascii")

    def holders() -> Json:
        locks = json.loads(place.quickly("ls", "--url", url, "--json"))["locks"]
        return [holder for each in locks if each["name"] == lock for holder in each["holders"]]

    token = place.quickly("renew", "--url", url, "--lease", "9h", "--handle", file)
    require(int(token) == handle["token"], f"the handle of {lock} has the token {token}")
    require([each["lease_left_seconds"] > 8 * HOUR for each in holders()] == [True], f"the handle has not renewed {lock}")
    place.quickly("release", "--url", url, "--handle", file)
    require(not holders(), f"the handle has not released {lock}")
