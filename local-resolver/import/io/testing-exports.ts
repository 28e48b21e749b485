// Builds archives as Pi-hole exports them, for tests.

import { DatabaseSync, type SQLInputValue } from 'node:sqlite'
import { buffer } from 'node:stream/consumers'
import { crc32, deflateRawSync, gzipSync } from 'node:zlib'
import tar from 'tar-stream'

type Files = Readonly<Record<string, string | Uint8Array>>
type Rows = readonly Readonly<Record<string, SQLInputValue>>[]

export interface Gravity {
  readonly groups?: readonly (readonly [id: number, name: string, enabled?: 0 | 1])[]
  readonly lists?: readonly (readonly [address: string, groups: number[], enabled?: 0 | 1, type?: 0 | 1])[]
  readonly domains?: readonly (readonly [type: number, domain: string, groups: number[], enabled?: 0 | 1])[]
  readonly clients?: readonly (readonly [ip: string, groups: number[], comment?: string])[]
}

function tablesOf({ groups = [], lists = [], domains = [], clients = [] }: Gravity): Record<string, Rows> {
  const links = (table: string, members: number[][]): Rows =>
    members.flatMap((ids, id) => ids.map(group_id => ({ [`${table}_id`]: id, group_id })))
  return {
    group: [[0, 'Default', 1] as const, ...groups].map(([id, name, enabled = 1]) => ({ id, name, enabled })),
    adlist: lists.map(([address, , enabled = 1, type = 0], id) => ({ id, address, enabled, type })),
    domainlist: domains.map(([type, domain, , enabled = 1], id) => ({ id, type, domain, enabled })),
    client: clients.map(([ip, , comment = null], id) => ({ id, ip, comment })),
    adlist_by_group: links(
      'adlist',
      lists.map(row => row[1]),
    ),
    domainlist_by_group: links(
      'domainlist',
      domains.map(row => row[2]),
    ),
    client_by_group: links(
      'client',
      clients.map(row => row[1]),
    ),
  }
}

export async function piHole5Export(gravity: Gravity, files: Files): Promise<Buffer> {
  const { domainlist, ...tables } = tablesOf(gravity)
  for (const [type, name] of [
    'whitelist.exact',
    'blacklist.exact',
    'whitelist.regex',
    'blacklist.regex',
  ].entries())
    tables[name] = domainlist!.filter(row => row['type'] === type)
  const archive = tar.pack()
  for (const [name, rows] of Object.entries(tables))
    archive.entry({ name: `${name}.json` }, JSON.stringify(rows))
  for (const [name, content] of Object.entries(files)) archive.entry({ name }, Buffer.from(content))
  archive.finalize()
  return gzipSync(await buffer(archive as AsyncIterable<Uint8Array>))
}

/** `sql` runs last. */
export function gravityDatabase(gravity: Gravity, sql = ''): Uint8Array {
  using database = new DatabaseSync(':memory:')
  for (const [table, rows] of Object.entries(tablesOf(gravity))) {
    const columns = Object.keys(rows[0] ?? { id: 0 })
    database.exec(`CREATE TABLE "${table}" (${columns})`)
    const insert = database.prepare(`INSERT INTO "${table}" VALUES (${columns.map(() => '?')})`)
    for (const row of rows) insert.run(...Object.values(row))
  }
  database.exec(sql)
  return database.serialize()
}

export function piHole6Export(gravity: Gravity, toml: string, files: Files = {}): Buffer {
  return zipOf({
    'etc/pihole/pihole.toml': toml,
    'etc/pihole/gravity.db': gravityDatabase(gravity),
    ...files,
  })
}

/** With `declaredSize`, the archive lies about the size of its files. */
export function zipOf(files: Files, declaredSize?: number): Buffer {
  const words = (...values: number[]): Buffer => Buffer.from(Uint32Array.from(values).buffer)
  const entries: Buffer[] = []
  const directory: Buffer[] = []
  for (const [path, content] of Object.entries(files)) {
    const name = Buffer.from(path)
    const bytes = Buffer.from(content)
    const packed = deflateRawSync(bytes)
    // Version 2.0 without flags, deflate at midnight, and a date.
    const start = Buffer.from('14000000080000002100', 'hex')
    const head = [start, words(crc32(bytes), packed.length, declaredSize ?? bytes.length, name.length)]
    const offset = words(Buffer.concat(entries).length)
    directory.push(Buffer.from('PK\x01\x02\x14\0'), ...head, Buffer.alloc(10), offset, name)
    entries.push(Buffer.from('PK\x03\x04'), ...head, name, packed)
  }
  const body = Buffer.concat(entries)
  const index = Buffer.concat(directory)
  const end = words(0, Object.keys(files).length * 0x10001, index.length, body.length)
  return Buffer.concat([body, index, Buffer.from('PK\x05\x06'), end, Buffer.alloc(2)])
}
