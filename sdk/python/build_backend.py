"""Packs the library for pip (PEP 517). It needs no other package, so pip can install it on a host without an index."""

import base64
import hashlib
import io
import pathlib
import tarfile
import time
import tomllib
import zipfile


def _project() -> tuple[str, bytes, dict[str, bytes]]:
    """Returns the stem of the archives' names, the metadata, and the files of the package."""
    project = tomllib.loads(pathlib.Path("pyproject.toml").read_text())["project"]
    metadata = (  # a source distribution needs at least version 2.2
        "Metadata-Version: 2.2\nName: {name}\nVersion: {version}\nSummary: {description}\n"
        "Requires-Python: {requires-python}\n".format_map(project).encode()
    )
    files = {
        path.as_posix(): path.read_bytes() for path in sorted(pathlib.Path(project["name"]).iterdir()) if path.is_file()
    }
    return f"{project['name']}-{project['version']}", metadata, files


def build_sdist(sdist_directory: str, config_settings: object = None) -> str:
    stem, metadata, files = _project()
    files |= {name: pathlib.Path(name).read_bytes() for name in ("pyproject.toml", "build_backend.py")}
    files["PKG-INFO"] = metadata
    with tarfile.open(pathlib.Path(sdist_directory, f"{stem}.tar.gz"), "w:gz", format=tarfile.PAX_FORMAT) as sdist:
        for name, data in files.items():
            member = tarfile.TarInfo(f"{stem}/{name}")
            member.size, member.mtime = len(data), int(time.time())
            sdist.addfile(member, io.BytesIO(data))
    return f"{stem}.tar.gz"


def build_wheel(wheel_directory: str, config_settings: object = None, metadata_directory: str | None = None) -> str:
    stem, metadata, files = _project()
    files[f"{stem}.dist-info/WHEEL"] = b"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    files[f"{stem}.dist-info/METADATA"] = metadata
    record = "".join(
        f"{name},sha256={base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip('=')},{len(data)}\n"
        for name, data in files.items()
    )
    files[f"{stem}.dist-info/RECORD"] = f"{record}{stem}.dist-info/RECORD,,\n".encode()
    with zipfile.ZipFile(pathlib.Path(wheel_directory, f"{stem}-py3-none-any.whl"), "w") as wheel:
        for name, data in files.items():
            wheel.writestr(name, data)
    return f"{stem}-py3-none-any.whl"
