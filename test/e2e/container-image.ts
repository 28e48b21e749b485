// An image with a web server and Redis, made of programs of this machine, and an application that uses it.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/** Programs that go into the image or run containers. */
export const containerTools = [
  'podman',
  'runc',
  '/usr/libexec/podman/catatonit',
  'btrfs',
  'busybox',
  'redis-check-rdb',
] as const

const visits = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\nCache-Control: no-store\\r\\n\\r\\n'
REDISCLI_AUTH=$(cat /run/secrets/password) redis-cli -h db -p 8000 incr visits
`

/** Starts like the official database images: as root, which chowns the folders and then drops privileges. */
const startRedis = `#!/bin/sh
set -e
mkdir -p /var/log/redis && chown redis /data /var/log/redis
exec su redis -c 'exec redis-server /etc/redis/redis.conf --requirepass "$PASSWORD"'
`

export const password = 'quince-3381'

/** Some 40 ms of CPU time. */
const work = `#!/bin/sh
i=0; while [ $i -lt 20000 ]; do i=$((i+1)); done
printf 'Content-Type: text/plain\\r\\nCache-Control: no-store\\r\\n\\r\\ndone'
`

const cached = `#!/bin/sh
read id < /proc/sys/kernel/random/uuid
printf 'Content-Type: text/plain\\r\\nCache-Control: max-age=600\\r\\n\\r\\n%s' $id
`

/** Copies a program of this machine with its libraries. */
export async function copyProgram(from: string, to: string, root: string): Promise<void> {
  const { stdout } = spawnSync('ldd', [from], { encoding: 'utf8' })
  const libraries = [...stdout.matchAll(/(?:=> |^\s+)(\/\S+)/gm)].map(([, path]) => path!)
  for (const library of libraries) {
    await mkdir(join(root, dirname(library)), { recursive: true })
    await copyFile(library, join(root, library))
  }
  await copyFile(from, join(root, 'bin', to))
}

/** Writes the files below `root` as `docker save` does. The folder `parts` gets the content of the archive. */
export async function packImage(root: string, parts: string, archive: string, config: object): Promise<void> {
  const pack = (from: string, to: string): void =>
    assert.equal(spawnSync('tar', ['-C', from, '-cf', to, '.']).status, 0)
  await mkdir(parts)
  pack(root, join(parts, 'layer.tar'))
  const layer = createHash('sha256').update(await readFile(join(parts, 'layer.tar')))
  const description = {
    architecture: process.arch === 'arm64' ? 'arm64' : 'amd64',
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: [`sha256:${layer.digest('hex')}`] },
  }
  await writeFile(join(parts, 'config.json'), JSON.stringify(description))
  const manifest = [{ Config: 'config.json', RepoTags: ['localhost/web:latest'], Layers: ['layer.tar'] }]
  await writeFile(join(parts, 'manifest.json'), JSON.stringify(manifest))
  pack(parts, archive)
}

/** Writes an image with a web server and Redis, and the folder `image` to build it. */
export async function writeImage(folder: string): Promise<void> {
  const root = join(folder, 'root')
  await mkdir(join(root, 'bin'), { recursive: true })
  await mkdir(join(root, 'www', 'api'), { recursive: true })
  await copyFile('/bin/busybox', join(root, 'bin', 'busybox'))
  for (const name of ['httpd', 'sh', 'su', 'cat', 'mkdir', 'chown'])
    await symlink('busybox', join(root, 'bin', name))
  await copyProgram('/usr/bin/redis-check-rdb', 'redis-server', root)
  await copyProgram('/usr/bin/redis-cli', 'redis-cli', root)
  for (const name of ['data', 'etc']) await mkdir(join(root, name))
  await writeFile(join(root, 'data', 'seed'), 'from the image\n')
  await writeFile(join(root, 'etc', 'passwd'), 'root:x:0:0::/:/bin/sh\nredis:x:999:999::/:/bin/sh\n')
  await writeFile(join(root, 'etc', 'group'), 'root:x:0:\nredis:x:999:\n')
  await writeFile(join(root, 'bin', 'start-redis'), startRedis, { mode: 0o755 })
  await mkdir(join(root, 'www', 'cgi-bin'))
  await writeFile(join(root, 'www', 'cgi-bin', 'visits'), visits, { mode: 0o755 })
  await writeFile(join(root, 'www', 'cgi-bin', 'work'), work, { mode: 0o755 })
  await writeFile(join(root, 'www', 'cgi-bin', 'cached'), cached, { mode: 0o755 })
  await writeFile(join(root, 'www', 'api', 'hello'), 'hello from a container')
  await packImage(root, join(folder, 'image'), join(folder, 'web.tar'), {
    Cmd: ['/bin/httpd', '-f', '-p', '8000', '-h', '/www'],
    Volumes: { '/data': {} },
  })
  await writeFile(join(folder, 'image', 'Containerfile'), 'FROM scratch\nADD layer.tar /\n')
  await mkdir(join(folder, 'settings'))
  await writeFile(
    join(folder, 'settings', 'redis.conf'),
    'port 8000\ndir /data\nappendonly yes\nlogfile /var/log/redis/log\n',
  )
  await writeFile(join(folder, '.env'), `PASSWORD=${password}\n`)
}

/** Both services use port 8000. Redis has the volume that the image declares. Busybox's server ignores SIGTERM. */
export const compose = `
services:
  web:
    image: docker-archive:./web.tar
    ports: ["8000"]
    tmpfs: /data
    secrets: [password]
    external_links: ["api:other", "stranger"]
    depends_on: { db: { condition: service_healthy } }
    stop_signal: SIGKILL
    mem_limit: 32m
    cpus: 0.1
  db:
    image: docker-archive:./web.tar
    command: \${START:-/bin/start-redis}
    environment: [PASSWORD]
    volumes: ["./settings:/etc/redis:ro"]
    healthcheck: { test: "redis-cli -p 8000 -a \${PASSWORD} get visits" }
    mem_limit: 64m
    cpus: 0.1
secrets: { password: { environment: PASSWORD } }
x-inxt: { health: /api/hello, private-images: true }`

/** Podman's settings for images that a test builds. */
export async function writeStorage(folder: string): Promise<string> {
  const file = join(folder, 'storage.conf')
  const folders = `graphroot="${join(folder, 'built')}"\nrunroot="${join(folder, 'run')}"\n`
  await writeFile(file, `[storage]\ndriver="overlay"\n${folders}`)
  return file
}
