// The process that runs the SQL of one site. SQLite cannot be interrupted from JavaScript, so the edge ends this
// process to end a statement. It reads orders from its standard input, and answers each on its standard output:
//
//   message = length of the JSON (4) | length of the bytes (4) | JSON | bytes
//
// Any error that is not one of SQL ends it too, because its copies may then differ from the store.

import { readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import type { Operations, Order, Outcome } from '../../../base/databases/operations.ts'
import { applyMigrations, planMigrations } from './migrations.ts'
import { Queries } from './queries.ts'
import { Scripts } from './scripts.ts'
import { errorText, SqlError } from './sql-error.ts'
import { loadPages, removeCopy, WorkingCopy } from './working-copy.ts'

interface Open {
  readonly copy: WorkingCopy
  readonly queries: Queries
}

type Reply = readonly [Outcome, ...Uint8Array[]]

const nothing = { answerBytes: 0, pageCount: 0 }
const folder = process.argv[2]!
const opened = new Map<string, Open>()
const scripts = new Scripts()

function read(length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length)
  for (let at = 0; at < length; ) {
    const count = readSync(0, bytes, at, length - at, null)
    if (count === 0) process.exit()
    at += count
  }
  return bytes
}

function reply([outcome, ...parts]: Reply): void {
  const head = Buffer.from(`........${JSON.stringify(outcome)}`)
  const bytes = Buffer.concat([head, ...parts])
  bytes.writeUInt32BE(head.length - 8, 0)
  bytes.writeUInt32BE(bytes.length - head.length, 4)
  for (let at = 0; at < bytes.length; ) at += writeSync(1, bytes, at)
}

/** Names that differ only in case are different databases, but the same file on some systems. */
const pathOf = (database: string): string => join(folder, Buffer.from(database).toString('hex'))

function open(database: string): Open {
  const known = opened.get(database)
  if (known !== undefined) return known
  const copy = new WorkingCopy(pathOf(database))
  opened.set(database, { copy, queries: new Queries(copy) })
  return open(database)
}

function inputOf(bytes: Buffer) {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    throw new SqlError('the request is no JSON')
  }
}

/** Returns the answer as JSON. */
function answer(
  { copy, queries }: Open,
  action: keyof Operations,
  bytes: Buffer,
  addedPagesMax: number,
): string {
  const input = inputOf(bytes)
  switch (action) {
    case 'query':
    case 'execute':
      return copy.inTransaction(addedPagesMax, () => queries.run(input, action === 'execute'))
    case 'plan':
      return JSON.stringify(planMigrations(copy, input))
    case 'migrate':
      return JSON.stringify(applyMigrations(copy, input, addedPagesMax))
    case 'upload':
      scripts.upload(input)
      return '{}'
    case 'import':
    case 'replace':
      return JSON.stringify({ changes: scripts.run(copy, input, addedPagesMax) })
    case 'export':
      return JSON.stringify(scripts.export(copy, input))
    case 'delete':
      return '{}'
  }
}

function carryOut(order: Order, bytes: Buffer): Reply {
  const { database } = order
  if (order.action === 'clear') {
    opened.get(database)?.copy.close()
    opened.delete(database)
    removeCopy(pathOf(database))
    return [nothing]
  }
  if (order.action === 'load') {
    loadPages(pathOf(database), bytes)
    return [nothing]
  }
  const used = open(database)
  let json: Buffer
  try {
    json = Buffer.from(answer(used, order.action, bytes, order.addedPagesMax))
  } catch (error) {
    return [{ ...nothing, error: errorText(error).slice(0, 2000) }]
  }
  const pages = used.copy.takePages()
  return [{ answerBytes: json.length, pageCount: pages.length > 0 ? used.copy.pageCount : 0 }, json, ...pages]
}

reply([nothing])
for (;;) {
  const lengths = read(8)
  const jsonBytes = lengths.readUInt32BE(0)
  const message = read(jsonBytes + lengths.readUInt32BE(4))
  reply(carryOut(JSON.parse(message.toString('utf8', 0, jsonBytes)), message.subarray(jsonBytes)))
}
