"""Builds Plenum, and adds the npm package and its dependencies for one platform to the wheel."""

import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# lmdb's binary needs glibc 2.34, and Node needs macOS 13.
TAGS = {
    "linux-x64": "manylinux_2_34_x86_64",
    "linux-arm64": "manylinux_2_34_aarch64",
    "darwin-x64": "macosx_13_0_x86_64",
    "darwin-arm64": "macosx_13_0_arm64",
}
# Source maps, types, binaries for musl or for a single version of Node, npm's records, and builds for browsers.
UNUSED = re.compile(r"\.(map|d\.[cm]?ts)$|\.(musl|abi\d+\.\w+)\.node$|^node_modules/(\.|openpgp/dist/(?!node/))")


class BuildHook(BuildHookInterface):  # type: ignore[misc]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if version == "editable":
            sys.exit("Plenum cannot be installed as editable. To work on Plenum, use `npm link`.")
        target = os.environ.get("PLENUM_WHEEL_PLATFORM") or this_platform()
        if target not in TAGS:
            sys.exit(f"Plenum has no wheel for {target}, only for {', '.join(TAGS)}. On Windows, use WSL.")
        require_node()
        self.work = tempfile.TemporaryDirectory()
        files = package_files(Path(self.root), Path(self.work.name), target)
        build_data["force_include"] = {
            str(path): f"plenum_cli/package/{name}" for name, path in files.items() if not UNUSED.search(name)
        }
        build_data.update(tag=f"py3-none-{TAGS[target]}", pure_python=False)
        # The default output folder is in dist/, which the build replaces.
        os.makedirs(self.directory, exist_ok=True)

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.work.cleanup()


def this_platform() -> str:
    machine = platform.machine()
    return f"{sys.platform}-" + {"x86_64": "x64", "aarch64": "arm64"}.get(machine, machine)


def require_node() -> None:
    """Checked here, because an old Node cannot even parse the build scripts."""
    missing = [name for name in ("node", "npm") if shutil.which(name) is None]
    if missing:
        found = f"{missing[0]} was not found"
    else:
        version = subprocess.check_output(["node", "--version"], text=True).strip().lstrip("v")
        if int(version.partition(".")[0]) >= 26:
            return
        found = f"{shutil.which('node')} is {version}"
    sys.exit(
        f"Plenum needs Node 26 or newer and npm on the PATH ({found}): get them from https://nodejs.org/en/download"
    )


def package_files(root: Path, work: Path, target: str) -> dict[str, Path]:
    def run(folder: Path, command: str) -> bytes:
        return subprocess.check_output(command.split(), cwd=folder)

    run(root, "node scripts/build.mjs")
    # dist/ may have the bytecode of another Node, and bytecode is valid only on the platform that compiled it.
    bundle = work / "plenum.bundle"
    options = [] if target == this_platform() else ["--no-bytecode"]
    subprocess.check_call(["node", "scripts/copy-bundle.mjs", bundle, *options], cwd=root)
    [packed] = json.loads(run(root, "npm pack --dry-run --json --ignore-scripts"))
    for name in (".npmrc", "package.json", "package-lock.json"):
        shutil.copy(root / name, work)
    system, cpu = target.split("-")
    run(work, f"npm ci --omit=dev --include=optional --ignore-scripts --prefer-offline --os={system} --cpu={cpu}")
    # npm ignores a failed download of an optional package.
    for name in (f"@lmdb/lmdb-{target}", "openpgp"):
        if not (work / "node_modules" / name).is_dir():
            sys.exit(f"npm could not install {name}")
    installed = {str(path.relative_to(work)): path for path in work.glob("node_modules/**/*") if path.is_file()}
    own = {file["path"]: root / file["path"] for file in packed["files"]}
    return own | {"dist/cli/plenum.bundle": bundle} | installed
