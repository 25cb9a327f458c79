"""Keeps a stopped harbor as text, so that later programs can be tested with the stores of an earlier one.

Usage: kept_harbor.py HARBOR > FILE
"""
import ctypes
import ctypes.util
import json
import pathlib
import sys

LMDB = ctypes.CDLL(ctypes.util.find_library("lmdb"))
READ_ONLY, CREATE, NEXT = 0x20000, 0x40000, 8


class Value(ctypes.Structure):
    _fields_ = [("size", ctypes.c_size_t), ("data", ctypes.c_char_p)]

    def bytes(self):
        return ctypes.string_at(ctypes.cast(ctypes.byref(self, Value.data.offset), ctypes.POINTER(ctypes.c_void_p))[0], self.size)


def call(name, *arguments):
    assert getattr(LMDB, "mdb_" + name)(*arguments) == 0, name


def begin(directory, flags):
    env, txn = ctypes.c_void_p(), ctypes.c_void_p()
    call("env_create", ctypes.byref(env))
    call("env_set_maxdbs", env, 32)
    call("env_open", env, bytes(directory), flags, 0o600)
    call("txn_begin", env, None, flags, ctypes.byref(txn))
    return env, txn


def table(txn, name, flags):
    number = ctypes.c_uint()
    call("dbi_open", txn, name, flags, ctypes.byref(number))
    return number


def records(txn, name):
    cursor, key, value = ctypes.c_void_p(), Value(), Value()
    call("cursor_open", txn, table(txn, name, 0), ctypes.byref(cursor))
    while LMDB.mdb_cursor_get(cursor, ctypes.byref(key), ctypes.byref(value), NEXT) == 0:
        yield key.bytes(), value.bytes()


def keep(harbor):
    files = [harbor / "cluster.toml", *harbor.glob("*/key"), *harbor.glob("clients/*/key")]
    kept = {"files": {str(file.relative_to(harbor)): file.read_text().splitlines() for file in files}, "stores": {}}
    for store in sorted(harbor.glob("*/store")):
        _, txn = begin(store, READ_ONLY)
        kept["stores"][str(store.relative_to(harbor))] = {
            name.decode(): {key.hex(): value.hex() for key, value in records(txn, name)} for name, _ in list(records(txn, None))}
    return kept


def unpack(file, harbor):
    kept = json.loads(file.read_text())
    for name, lines in kept["files"].items():
        (harbor / name).parent.mkdir(parents=True, exist_ok=True)
        (harbor / name).write_text("\n".join(lines) + "\n")
        (harbor / name).chmod(0o600)
    for name, tables in kept["stores"].items():
        (harbor / name).mkdir()
        for _ in range(2):  # a replica checks the last two transactions
            env, txn = begin(harbor / name, 0)
            for title, rows in tables.items():
                number = table(txn, title.encode(), CREATE)
                for key, value in rows.items():
                    key, value = bytes.fromhex(key), bytes.fromhex(value)
                    call("put", txn, number, ctypes.byref(Value(len(key), key)), ctypes.byref(Value(len(value), value)), 0)
            call("txn_commit", txn)
            LMDB.mdb_env_close(env)


if __name__ == "__main__":
    json.dump(keep(pathlib.Path(sys.argv[1])), sys.stdout, indent=0)
