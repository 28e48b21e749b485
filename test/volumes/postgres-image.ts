// An image with Debian's PostgreSQL and a web server, and an application in which a client adds numbered rows.

import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { copyFile, cp, mkdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { copyProgram, packImage, password } from '../e2e/container-image.ts'

/** Like the entry point of the official image: root hands the folder to a user, who creates the cluster once. */
const start = `#!/bin/sh
set -e
if [ "$(id -u)" = 0 ]; then
  mkdir -p /var/run/postgresql && chown postgres /var/run/postgresql
  find "$PGDATA" ! -user postgres -exec chown postgres {} +
  chmod 700 "$PGDATA"
  exec su -p postgres -c "exec $0"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  initdb --no-locale --auth-host=scram-sha-256 --auth-local=trust --pwfile=/tmp/password
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  echo 'create table rows (number int primary key)' | postgres --single postgres
fi
exec postgres -c 'listen_addresses=*' -c jit=off -c shared_buffers=16MB
`

const head = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\nCache-Control: no-store\\r\\n\\r\\n'`
const psql = 'psql -h db -U postgres -Atqc'
const pages = {
  add: `${head}\n${psql} "insert into rows values ($(($QUERY_STRING))) returning number"\n`,
  rows: `${head}\n${psql} 'select number from rows'\n`,
  start: `${head}\n${psql} 'select pg_postmaster_start_time()'\n`,
}

export const composeOf = (options: string): string => `
services:
  web:
    image: docker-archive:./postgres.tar
    entrypoint: [httpd, -f, -p, "8000", -h, /www]
    environment: { PGPASSWORD: "\${POSTGRES_PASSWORD}", VERSION: "\${VERSION}" }
    ports: ["8000"]
    tmpfs: /var/lib/postgresql/data
    depends_on: { db: { condition: service_healthy } }
    stop_signal: SIGKILL
    mem_limit: 64m
    cpus: 0.4
  db:
    image: docker-archive:./postgres.tar
    entrypoint: \${START:-start-postgres}
    environment: [POSTGRES_PASSWORD]
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: "pg_isready -h 127.0.0.1", interval: 5s, retries: 2, start_period: 60s }
    stop_signal: SIGINT
    cpus: 0.6
volumes: { data: }
x-inxt: { ${options} }`

/** Writes `postgres.tar` and `.env`. */
export async function writePostgresImage(folder: string): Promise<void> {
  const [version] = existsSync('/usr/lib/postgresql') ? readdirSync('/usr/lib/postgresql') : []
  if (version === undefined) throw new Error("needs Debian's postgresql")
  const [root, programs] = [join(folder, 'root'), `/usr/lib/postgresql/${version}`]
  for (const path of ['bin', 'etc', 'tmp', 'www/cgi-bin', 'var/lib/postgresql/data', `${programs}/bin`])
    await mkdir(join(root, path), { recursive: true })
  spawnSync('chmod', ['1777', join(root, 'tmp')])
  await copyFile('/bin/busybox', join(root, 'bin', 'busybox'))
  for (const name of 'httpd sh su id find mkdir chown chmod touch dd tty stty'.split(' '))
    await symlink('busybox', join(root, 'bin', name))
  for (const name of ['postgres', 'initdb', 'psql', 'pg_isready'])
    await copyProgram(`${programs}/bin/${name}`, `..${programs}/bin/${name}`, root)
  const libraries = ['plpgsql', 'dict_snowball'].map(name => `${programs}/lib/${name}.so`)
  for (const path of [...libraries, `/usr/share/postgresql/${version}`, '/usr/share/zoneinfo/UTC'])
    await cp(path, join(root, path), {
      recursive: true,
      dereference: true,
      filter: one => !one.endsWith('/man'),
    })
  await writeFile(join(root, 'etc', 'passwd'), 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/:/bin/sh\n')
  await writeFile(join(root, 'etc', 'group'), 'root:x:0:\npostgres:x:999:\n')
  await writeFile(join(root, 'bin', 'start-postgres'), start, { mode: 0o755 })
  await writeFile(join(root, 'www', 'index.html'), 'rows')
  for (const [name, script] of Object.entries(pages))
    await writeFile(join(root, 'www', 'cgi-bin', name), script, { mode: 0o755 })
  await packImage(root, join(folder, 'image'), join(folder, 'postgres.tar'), {
    Env: [`PATH=${programs}/bin:/bin`, 'PGDATA=/var/lib/postgresql/data'],
    Volumes: { '/var/lib/postgresql/data': {} },
  })
  await writeFile(join(folder, '.env'), `POSTGRES_PASSWORD=${password}\nVERSION=1\n`)
}
