#!/usr/bin/env python3
"""Packs a root directory as an OCI image archive, which `docker load` also reads.

Usage: pack.py ROOT DOCKERFILE NAME:TAG COMMIT ARCHIVE [ARCHITECTURE]

The image has the settings of the Dockerfile's last stage. Files have the time SOURCE_DATE_EPOCH.

index.json describes the image in the OCI format, and manifest.json in Docker's. podman reads the
health check only through the latter, and umoci refuses Docker's media types in the former.
"""

import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
import time
from pathlib import Path
from typing import Any

MEDIA_TYPE = 'application/vnd.oci.image.'
EPOCH = int(os.environ.get('SOURCE_DATE_EPOCH', time.time()))


def health_check(arguments: str) -> dict[str, Any]:
    flags, _, command = arguments.partition(' CMD ')
    check: dict[str, Any] = {'Test': ['CMD', *json.loads(command)]}
    for flag in flags.split():
        name, value = flag.removeprefix('--').split('=')
        in_nanoseconds = 10**9 if value.endswith('s') else 1
        check[name.title().replace('-', '')] = int(value.removesuffix('s')) * in_nanoseconds
    return check


def settings_of(dockerfile: str) -> dict[str, Any]:
    settings: dict[str, Any] = {}
    for line in dockerfile.rpartition('\nFROM ')[2].splitlines()[1:]:
        instruction, _, arguments = line.partition(' ')
        match instruction:
            case 'ENV':
                settings.setdefault('Env', []).append(arguments)
            case 'USER':
                settings['User'] = arguments
            case 'WORKDIR':
                settings['WorkingDir'] = arguments
            case 'EXPOSE':
                settings['ExposedPorts'] = {f'{port}/tcp': {} for port in arguments.split()}
            case 'HEALTHCHECK':
                settings['Healthcheck'] = health_check(arguments)
            case 'ENTRYPOINT' | 'CMD':
                settings[instruction.title()] = json.loads(arguments)
            case 'COPY' | '#' | '':
                pass
            case _:
                sys.exit(f'pack.py does not know the instruction {instruction}')
    return settings


def normalised(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ''
    entry.mtime = EPOCH
    return entry


def layer_of(root: Path) -> bytes:
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode='w') as archive:
        for path in sorted(root.iterdir()):
            archive.add(path, path.name, filter=normalised)
    return layer.getvalue()


def digest_of(content: bytes) -> str:
    return 'sha256:' + hashlib.sha256(content).hexdigest()


def path_of(descriptor: dict[str, Any]) -> str:
    return 'blobs/' + str(descriptor['digest']).replace(':', '/')


def main(root: str, dockerfile: str, name: str, commit: str, output: str,
         architecture: str = 'amd64') -> None:
    files: dict[str, bytes] = {}

    def add_blob(kind: str, content: bytes) -> dict[str, Any]:
        descriptor = {'mediaType': MEDIA_TYPE + kind, 'digest': digest_of(content),
                      'size': len(content)}
        files[path_of(descriptor)] = content
        return descriptor

    tag = name.rpartition(':')[2]
    content = layer_of(Path(root))
    settings = settings_of(Path(dockerfile).read_text('utf-8'))
    settings['Labels'] = {'org.opencontainers.image.version': tag,
                          'org.opencontainers.image.revision': commit}
    layer = add_blob('layer.v1.tar+gzip', gzip.compress(content, compresslevel=4, mtime=0))
    configuration = add_blob('config.v1+json', json.dumps({
        'created': time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(EPOCH)),
        'architecture': architecture, 'os': 'linux', 'config': settings,
        'rootfs': {'type': 'layers', 'diff_ids': [digest_of(content)]}}).encode())
    manifest = add_blob('manifest.v1+json', json.dumps({
        'schemaVersion': 2, 'mediaType': MEDIA_TYPE + 'manifest.v1+json',
        'config': configuration, 'layers': [layer]}).encode())
    # umoci and skopeo select the image by its tag. podman and containerd need the whole name, in
    # the form to which Docker and the kubelet expand NAME:TAG.
    manifest['annotations'] = {'org.opencontainers.image.ref.name': tag,
                               'io.containerd.image.name': f'docker.io/library/{name}'}
    files['oci-layout'] = json.dumps({'imageLayoutVersion': '1.0.0'}).encode()
    files['index.json'] = json.dumps({'schemaVersion': 2, 'manifests': [manifest]}).encode()
    files['manifest.json'] = json.dumps([{'Config': path_of(configuration), 'RepoTags': [name],
                                          'Layers': [path_of(layer)]}]).encode()
    with tarfile.open(output, 'w') as archive:
        for path, data in files.items():
            entry = normalised(tarfile.TarInfo(path))
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))


if __name__ == '__main__':
    if len(sys.argv) not in (6, 7):
        sys.exit(__doc__)
    main(*sys.argv[1:])
