// What follows from the blocks of the built-in chain, in SQLite: states, headers, receipts and logs. It also has a
// copy of each line of the block file, from which a damaged file is rebuilt.

import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite'
import { LRUCache } from 'lru-cache'
import { Fault } from '../../../base/fault.ts'
import { inOneStep, isEnvironmental, openDatabase } from '../../../base/io/database.ts'
import type { LatestLog } from '../../io/read-names.ts'
import type { ChainEdge, TermEnd } from '../blocks.ts'
import type { ExecutedBlock, ExecutedTransaction, Header } from '../evm.ts'
import type { NewestFilter } from '../newest-transactions.ts'
import { BlockFile, isLineOfBlock, type StoredBlock } from './block-file.ts'

const schema = `
  CREATE TABLE IF NOT EXISTS nodes (key BLOB PRIMARY KEY, value BLOB);
  CREATE TABLE IF NOT EXISTS blocks (number INTEGER PRIMARY KEY, hash TEXT UNIQUE, ends_at INTEGER, header TEXT);
  CREATE TABLE IF NOT EXISTS lines (hash TEXT PRIMARY KEY, line TEXT);
  CREATE TABLE IF NOT EXISTS terms (number INTEGER PRIMARY KEY, term INTEGER, sequencer TEXT);
  CREATE TABLE IF NOT EXISTS edges (number INTEGER PRIMARY KEY, list TEXT);
  CREATE TABLE IF NOT EXISTS transactions (
    number INTEGER, position INTEGER, hash TEXT UNIQUE, fields TEXT, PRIMARY KEY (number, position));
  CREATE TABLE IF NOT EXISTS logs (
    number INTEGER, position INTEGER, transaction_position INTEGER, address TEXT,
    topic0 TEXT, topic1 TEXT, topic2 TEXT, topic3 TEXT, data TEXT, PRIMARY KEY (number, position));
  CREATE INDEX IF NOT EXISTS transactions_by_sender ON transactions (fields ->> 'from', number);
  CREATE INDEX IF NOT EXISTS logs_by_address ON logs (address, number);
  CREATE INDEX IF NOT EXISTS logs_by_subject ON logs (topic1, number);`
/** Tables whose `number` column is a block number. */
const blockTables = ['blocks', 'terms', 'edges', 'transactions', 'logs']

const topicsOf = (row: Readonly<Record<string, unknown>>): string[] =>
  [row['topic0'], row['topic1'], row['topic2'], row['topic3']].filter(topic => topic !== null).map(String)

export interface LogFilter {
  readonly from: number
  readonly to: number
  /** An empty list matches everything, here and for each topic. */
  readonly addresses: readonly string[]
  readonly topics: readonly (readonly string[])[]
}

export interface MinedTransaction extends Omit<ExecutedTransaction, 'logs'> {
  readonly number: number
  readonly position: number
}

function minedOf({ number, position, fields }: Record<string, unknown>): MinedTransaction {
  return { ...JSON.parse(`${fields}`), number, position }
}

/** A damaged file is replaced by an empty one. Faults: state/locked, config/unreadable. */
export const openStateTables = (path: string): Promise<DatabaseSync> =>
  openDatabase({ path, schema, bytesMax: 2 ** 40, onBroken() {} })

export class StateDatabase {
  readonly #database: DatabaseSync
  readonly #path: string
  readonly #statements = new LRUCache<string, StatementSync>({ max: 50 })
  /** Every call reads the code of its contracts and the tops of their tries. A key is the hash of its value. */
  readonly #nodes = new LRUCache<string, Uint8Array>({ max: 1000 })

  private constructor(database: DatabaseSync, path: string) {
    this.#database = database
    this.#path = path
  }

  static async open(path: string): Promise<StateDatabase> {
    return new StateDatabase(await openStateTables(path), path)
  }

  readonly node = (key: string): Uint8Array | undefined => {
    if (!this.#nodes.has(key))
      this.#nodes.set(
        key,
        this.#one('SELECT value FROM nodes WHERE key = unhex(?)', key) as Uint8Array | undefined,
      )
    return this.#nodes.get(key)
  }

  /** Returns -1 without a block. */
  height(): number {
    return Number(this.#one('SELECT max(number) FROM blocks') ?? -1)
  }

  header(number: number): Header | undefined {
    const text = this.#one('SELECT header FROM blocks WHERE number = ?', number)
    return text === undefined ? undefined : JSON.parse(`${text}`)
  }

  numberOf(hash: string): number | undefined {
    return this.#one('SELECT number FROM blocks WHERE hash = ?', hash) as number | undefined
  }

  endOf(number: number): number {
    return Number(this.#one('SELECT ends_at FROM blocks WHERE number = ?', number) ?? BlockFile.start)
  }

  /** Returns a block as its file had it. Fault state/broken. */
  lineOf(number: number): string {
    const hash = `${this.header(number)?.hash}`
    const line = `${this.#one('SELECT line FROM lines WHERE hash = ?', hash)}`
    if (isLineOfBlock(line, hash) && line.length === this.endOf(number) - this.endOf(number - 1)) return line
    throw new Fault('state/broken', `there is no other copy of block ${number}`)
  }

  edgesAt(number: number): ChainEdge[] {
    const list = this.#one('SELECT list FROM edges WHERE number <= ? ORDER BY number DESC LIMIT 1', number)
    return JSON.parse(`${list ?? '[]'}`)
  }

  terms(): TermEnd[] {
    const rows = this.#all('SELECT number, term, sequencer FROM terms ORDER BY number')
    return rows.map((row, i) => ({
      number: Number(row['term']),
      sequencer: `${row['sequencer']}`,
      lastBlock: i + 1 < rows.length ? Number(rows[i + 1]!['number']) - 1 : this.height(),
    }))
  }

  transaction(hash: string): MinedTransaction | undefined {
    return this.#transactions('hash', hash)[0]
  }

  transactionsIn(number: number): MinedTransaction[] {
    return this.#transactions('number', number)
  }

  /** Returns the transactions to some addresses in a range of blocks, in their order. */
  transactionsTo(addresses: readonly string[], from: number, to: number): MinedTransaction[] {
    const rows = this.#all(
      `SELECT * FROM transactions WHERE number BETWEEN ? AND ? AND fields ->> 'to' IN (SELECT value FROM json_each(?))
        ORDER BY number, position`,
      from,
      to,
      JSON.stringify(addresses),
    )
    return rows.map(minedOf)
  }

  /** Returns the newest blocks with such transactions. Without `latestOf`, the cost follows the count. */
  newestBlocks({ senders, subjects, latestOf, before, count }: NewestFilter): number[] {
    const newest = (source: string, ...values: string[]): number[] =>
      this.#all(
        `SELECT DISTINCT number FROM ${source} number < ? ORDER BY number DESC LIMIT ?`,
        ...values,
        before,
        count,
      ).map(({ number }) => Number(number))
    const sent = "transactions WHERE fields ->> 'from' = ? AND"
    const isLatest = `EXISTS (
      SELECT 1 FROM logs own WHERE own.number = transactions.number AND topic0 = ? AND NOT EXISTS (
        SELECT 1 FROM logs WHERE topic1 = own.topic1 AND number > own.number AND topic0 = own.topic0)) AND`
    const found = [
      ...senders.flatMap(one =>
        latestOf ? newest(`${sent} ${isLatest}`, one, latestOf) : newest(sent, one),
      ),
      ...subjects.flatMap(one => newest('logs WHERE topic1 = ? AND', one)),
      ...(senders.length + subjects.length === 0 ? newest('transactions WHERE') : []),
    ]
    return [...new Set(found)].sort((a, b) => b - a).slice(0, count)
  }

  hasTransactions(from: number, to: number): boolean {
    return this.#one('SELECT 1 FROM transactions WHERE number BETWEEN ? AND ?', from, to) !== undefined
  }

  /** Returns at most `countMax` logs, as `eth_getLogs` has them. */
  logs({ from, to, addresses, topics }: LogFilter, countMax: number) {
    const lists = [addresses, ...topics].flatMap((list, i) =>
      list.length === 0 ? [] : [{ column: i === 0 ? 'address' : `topic${i - 1}`, list }],
    )
    const conditions = lists.map(({ column }) => ` AND ${column} IN (SELECT value FROM json_each(?))`)
    const rows = this.#all(
      `SELECT logs.*, blocks.hash AS block_hash, transactions.hash AS transaction_hash FROM logs
        JOIN blocks USING (number)
        JOIN transactions ON transactions.number = logs.number AND transactions.position = transaction_position
        WHERE logs.number BETWEEN ? AND ?${conditions.join('')} ORDER BY logs.number, logs.position LIMIT ?`,
      from,
      to,
      ...lists.map(({ list }) => JSON.stringify(list)),
      countMax,
    )
    const quantity = (value: unknown): string => `0x${Number(value).toString(16)}`
    return rows.map(row => ({
      address: `${row['address']}`,
      topics: topicsOf(row),
      data: `${row['data']}`,
      blockNumber: quantity(row['number']),
      blockHash: row['block_hash'],
      transactionHash: `${row['transaction_hash']}`,
      transactionIndex: quantity(row['transaction_position']),
      logIndex: quantity(row['position']),
      removed: false,
    }))
  }

  /** Returns the newest log of each kind about each subject, up to the block `to`. The oldest is first. */
  latestLogs(address: string, subjects: readonly string[], to: number): LatestLog[] {
    // SQLite takes the other columns from the row that has the maximum.
    const rows = this.#all(
      `SELECT latest.*, header ->> 'timestamp' AS time FROM (
        SELECT *, max((number << 20) + position) AS place FROM logs INDEXED BY logs_by_subject
          WHERE topic1 IN (SELECT value FROM json_each(?)) AND number <= ? AND address = ? GROUP BY topic1, topic0
        ) latest JOIN blocks USING (number) ORDER BY place`,
      JSON.stringify(subjects),
      to,
      address,
    )
    return rows.map(row => ({
      topics: topicsOf(row),
      data: `${row['data']}`,
      at: 1000 * Number(row['time']),
    }))
  }

  /** Removes the blocks after this one. Their nodes stay, because other states may share them. */
  truncate(number: number): void {
    this.#change(() => {
      for (const table of blockTables) this.#run(`DELETE FROM ${table} WHERE number > ?`, number)
    })
  }

  append(blocks: readonly (StoredBlock & ExecutedBlock)[], nodes: ReadonlyMap<string, Uint8Array>): void {
    this.#change(() => {
      for (const [key, value] of nodes)
        this.#run('INSERT OR IGNORE INTO nodes VALUES (unhex(?), ?)', key, value)
      for (const block of blocks) this.#insert(block)
    })
  }

  close(): void {
    this.#database.close()
  }

  #insert({ block, line, endsAt, header, transactions, edges }: StoredBlock & ExecutedBlock): void {
    const { number, term } = block
    this.#run('INSERT INTO blocks VALUES (?, ?, ?, ?)', number, header.hash, endsAt, JSON.stringify(header))
    this.#run('INSERT OR REPLACE INTO lines VALUES (?, ?)', header.hash, line)
    if (this.#one('SELECT max(term) FROM terms') !== term.number)
      this.#run('INSERT INTO terms VALUES (?, ?, ?)', number, term.number, term.sequencer)
    const list = JSON.stringify(edges)
    if (list !== JSON.stringify(this.edgesAt(number)))
      this.#run('INSERT INTO edges VALUES (?, ?)', number, list)
    let logCount = 0
    for (const [position, { logs, ...fields }] of transactions.entries()) {
      this.#run(
        'INSERT INTO transactions VALUES (?, ?, ?, ?)',
        number,
        position,
        fields.hash,
        JSON.stringify(fields),
      )
      for (const { address, topics, data } of logs) {
        const values = [
          number,
          logCount++,
          position,
          address,
          ...[0, 1, 2, 3].map(i => topics[i] ?? null),
          data,
        ]
        this.#run('INSERT INTO logs VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)', ...values)
      }
    }
  }

  #transactions(column: 'hash' | 'number', value: SQLInputValue): MinedTransaction[] {
    const rows = this.#all(`SELECT * FROM transactions WHERE ${column} = ? ORDER BY position`, value)
    return rows.map(minedOf)
  }

  #change(action: () => void): void {
    try {
      inOneStep(this.#database, action)
    } catch (cause) {
      if (!isEnvironmental(cause)) throw cause
      throw new Fault('state/unwritten', `${this.#path} cannot be written: ${(cause as Error).message}`, {
        cause,
      })
    }
  }

  #statement(sql: string): StatementSync {
    const statement = this.#statements.get(sql) ?? this.#database.prepare(sql)
    this.#statements.set(sql, statement)
    return statement
  }

  #run(sql: string, ...values: SQLInputValue[]): void {
    this.#statement(sql).run(...values)
  }

  #all(sql: string, ...values: SQLInputValue[]) {
    return this.#statement(sql).all(...values)
  }

  /** Returns the first column of the first row. */
  #one(sql: string, ...values: SQLInputValue[]): unknown {
    return Object.values(this.#statement(sql).get(...values) ?? {})[0] ?? undefined
  }
}
