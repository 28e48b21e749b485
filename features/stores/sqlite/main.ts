// The process that runs the SQL of one site. SQLite cannot be interrupted from JavaScript, so the edge ends this
// process to end a statement. It reads orders from its standard input, and answers each on its standard output:
//
//   message = length of the JSON (4) | length of the bytes (4) | JSON | bytes
//
// Any error that is not one of SQL ends it too, because its copies may then differ from the store.

import { readSync, writeSync } from 'node:fs'
import type { Order, Outcome, ProcessAction } from '../../../services/key-value/api/database-operations.ts'
import { applyMigrations, describeApplied, planMigrations } from './migrations.ts'
import { OpenCopies, type OpenCopy } from './open-copies.ts'
import { causeOf, errorText, SqlError } from './sql-error.ts'
import { Transfers } from './transfers.ts'

type Reply = readonly [Outcome, ...Uint8Array[]]

const nothing = { answerBytes: 0, pageCount: 0 }
const folder = process.argv[2]!
const copies = new OpenCopies(folder, process.argv[4] === 'read')
const transfers = new Transfers(folder, Number(process.argv[3]))
let lastUsed: OpenCopy | undefined

function read(length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length)
  for (let at = 0; at < length;) {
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
  for (let at = 0; at < bytes.length;) at += writeSync(1, bytes, at)
}

function inputOf(bytes: Buffer) {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    throw new SqlError('the request is not valid JSON')
  }
}

/** Returns the answer as JSON. */
function answer(
  { copy, queries }: OpenCopy,
  action: ProcessAction,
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
      transfers.upload(input)
      return '{}'
    case 'import':
    case 'replace': {
      const changes = transfers.import(copy, input, addedPagesMax)
      if (action === 'replace' && !copy.hasPages)
        throw new SqlError('the SQL creates nothing: is it incomplete?')
      return JSON.stringify({ changes })
    }
    case 'export':
      return JSON.stringify(transfers.export(copy, input))
  }
}

function operate(order: Extract<Order, { database: string }>, bytes: Buffer): Reply {
  const { database, action, pagesMax } = order
  let json: string
  transfers.endAbandoned()
  lastUsed = undefined
  try {
    lastUsed = copies.open(database, order.pageCount)
    // An empty draft has one page.
    json = answer(lastUsed, action, bytes, Math.max(0, pagesMax - Math.max(1, order.pageCount)))
  } catch (error) {
    return [
      {
        ...nothing,
        error: errorText(error).slice(0, 2000),
        cause: causeOf(error),
        hasMorePages: lastUsed?.copy.hasPages,
      },
    ]
  }
  const { pages, hasMorePages } = lastUsed.copy.takePages()
  const pageCount = pages.length > 0 ? lastUsed.copy.pageCount : 0
  const applied = action === 'migrate' ? describeApplied(inputOf(bytes), JSON.parse(json)) : {}
  const encoded = Buffer.from(json)
  return [{ answerBytes: encoded.length, pageCount, hasMorePages, ...applied }, encoded, ...pages]
}

function carryOut(order: Order, bytes: Buffer): Reply {
  if ('database' in order) return operate(order, bytes)
  if (order.action === 'pages') {
    const { pages, hasMorePages } = lastUsed!.copy.takePages()
    return [{ ...nothing, hasMorePages }, ...pages]
  }
  transfers.beforeFilesChange()
  if (order.action === 'checkpoint') copies.checkpoint(lastUsed!)
  else copies.closeAll()
  return [nothing]
}

reply([nothing])
for (;;) {
  const lengths = read(8)
  const jsonBytes = lengths.readUInt32BE(0)
  const message = read(jsonBytes + lengths.readUInt32BE(4))
  reply(carryOut(JSON.parse(message.toString('utf8', 0, jsonBytes)), message.subarray(jsonBytes)))
}
