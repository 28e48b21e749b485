// One verified copy of the built-in chain: it executes every block before it stores it.
//
// A block is valid if its sequencer has signed it and its execution gives its hash. Within a term the sequencer stays
// the same, and any edge may begin a later term. When that is safe is decided in failover.ts. chain-copy.ts makes sure
// that only one call at a time changes the ledger.

import type { KeyObject } from 'node:crypto'
import { join } from 'node:path'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { fromHex, toHex } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { keepAside } from '../../../base/io/damaged-files.ts'
import { makeFolder, syncFolder, unwritten, writeWhole } from '../../../base/io/file.ts'
import type { RpcAnswer, RpcRefusal } from '../../io/rpc-endpoint.ts'
import { domainsIn, hashesIn } from '../admit-call.ts'
import { type ChainEdge, compareTerms, type SealedBlock, type Term, type Tip } from '../blocks.ts'
import {
  type ChainRules,
  type Draft,
  Evm,
  type ExecutedBlock,
  Nodes,
  type ParentBlock,
  Refusal,
} from '../evm.ts'
import { contentChangedCode, replacesUnexpected } from '../expected-content.ts'
import { isTextSigned, signText } from '../signatures.ts'
import { BlockFile, formatLine } from './block-file.ts'
import { ChainTeam } from './chain-team.ts'
import { ReadMethods } from './read-methods.ts'
import { StateDatabase } from './state-database.ts'

export interface LedgerOptions extends ChainRules {
  readonly folder: string
  /** Hash of block 0; undefined only on the edge that creates the network and seals that block. */
  readonly genesis: string | undefined
  /** Identity key of this edge, which signs the blocks that it seals. */
  readonly key: KeyObject
  /** Keeps the blocks of the database that the file lacks, unless other edges have them. */
  readonly guardsOnlyCopy?: boolean
  /** Number of a block without which the ledger does not open. */
  readonly lastBlock?: number | undefined
}

/** Result of a dry run: refused, already in a block, or the edges that would be registered afterwards. */
export type DryRun =
  | { readonly refusal: RpcRefusal }
  | { readonly hash: string; readonly block: number }
  | {
      readonly hash: string
      readonly edges: readonly ChainEdge[]
      readonly content?: NewContent
      readonly domains?: readonly string[]
    }

/** The hashes of content and zones that a transaction gives to a name, and its sender. */
export interface NewContent {
  readonly sender: string
  readonly hashes: readonly string[]
}

export interface Adoption {
  readonly tip: Tip | undefined
  /** First replaced block, and the file that keeps the replaced blocks. */
  readonly discarded?: { readonly from: number; readonly file: string }
}

type Verified = ExecutedBlock & { readonly block: SealedBlock }

type Executed = ExecutedBlock & { readonly draft: Draft; readonly nodes: Nodes }

const nowS = (): number => Math.floor(Date.now() / 1000)

function refusalOf(error: unknown): { readonly refusal: RpcRefusal } {
  if (!(error instanceof Refusal)) throw error
  return { refusal: { code: error.code, message: error.message, data: error.data } }
}

export class Ledger {
  readonly #options: LedgerOptions
  readonly #evm: Evm
  #file: BlockFile
  readonly #database: StateDatabase
  readonly #team: ChainTeam
  /** Last execution, reused when a tried transaction is sealed: the same draft and parent give the same block. */
  #last: { readonly key: string; readonly executed: Executed } | undefined

  private constructor(options: LedgerOptions, file: BlockFile, database: StateDatabase) {
    this.#options = options
    this.#evm = new Evm(options)
    this.#file = file
    this.#database = database
    this.#team = new ChainTeam(options, this.#evm, database)
  }

  /** Executes the blocks that the database lacks. Faults: state/*, config/unreadable, store/full. */
  static async open(options: LedgerOptions): Promise<Ledger> {
    const { folder } = options
    using stack = new DisposableStack()
    await makeFolder(folder, 0o700).catch(cause => Promise.reject(unwritten(folder, cause)))
    const database = stack.adopt(await StateDatabase.open(join(folder, 'state.sqlite')), one => one.close())
    const file = stack.adopt(new BlockFile(join(folder, 'blocks')), one => one.close())
    await syncFolder(folder)
    const ledger = new Ledger(options, file, database)
    const height = database.height()
    const isOnlyCopy =
      height >= 0 && database.header(0)!.hash === options.genesis && database.edgesAt(height).length === 1
    const isGuarded = options.guardsOnlyCopy && isOnlyCopy
    try {
      if (!isGuarded || ledger.#isDatabaseOfFile()) await ledger.#replay()
    } catch (error) {
      const isComplete = isGuarded && database.height() >= (options.lastBlock ?? Number.POSITIVE_INFINITY)
      if (!isComplete || !isFault(error, 'state/broken')) throw error
    }
    if (database.height() < (options.lastBlock ?? -1))
      throw file.damaged(`block ${database.height() + 1} is missing`)
    stack.move()
    return ledger
  }

  async tip(): Promise<Tip | undefined> {
    const number = this.#database.height()
    const last = this.#blockAt(number)
    return last && { number, hash: last.header.hash, terms: this.#database.terms(), edges: last.edges }
  }

  async hashAt(number: number): Promise<string | undefined> {
    return this.#database.header(number)?.hash
  }

  async edgesAt(number: number): Promise<ChainEdge[]> {
    return this.#database.edgesAt(number)
  }

  /** Returns as many of the following blocks as fit one message. */
  async blocksAfter(number: number): Promise<SealedBlock[]> {
    const height = this.#database.height()
    if (number >= height) return []
    return this.#file
      .read(this.#database.endOf(number), this.#database.endOf(height))
      .map(({ block }) => block)
  }

  /** Answers a method of read-methods.ts as if `height` were the last block. */
  async query(method: string, params: readonly unknown[], height: number): Promise<RpcAnswer> {
    const view = {
      chainId: this.#options.chainId,
      team: this.#team,
      evm: this.#evm,
      database: this.#database,
      height,
      time: nowS(),
    }
    return new ReadMethods(view).answer(method, params).then(result => ({ result }), refusalOf)
  }

  /** Executes a transaction without storing it. Throws Fault access/denied for that of a non-member. */
  async attempt(transaction: string): Promise<DryRun> {
    const hash = `0x${toHex(keccak_256(fromHex(transaction)!))}`
    const mined = this.#database.transaction(hash)
    if (mined !== undefined) return { hash, block: mined.number }
    const executing = this.#execute(this.#database.terms().at(-1)!, [transaction])
    const executed = await executing.catch(refusalOf)
    if ('refusal' in executed) return executed
    const { from, data } = this.#evm.callIn(transaction)
    const hashes = hashesIn(data)
    return {
      hash,
      edges: executed.edges,
      domains: domainsIn(data),
      ...(hashes.length > 0 && { content: { sender: from, hashes } }),
    }
  }

  /** Adds a block of this edge. Faults as `attempt`, and those of the disk. */
  async seal(term: Term, transactions: readonly string[]): Promise<Tip | { readonly refusal: RpcRefusal }> {
    const executed = await this.#execute(term, transactions).catch(refusalOf)
    if ('refusal' in executed) return executed
    const { hash } = executed.header
    const block = { ...executed.draft, hash, signature: signText(this.#options.key, 'block', hash) }
    this.#store([{ ...executed, block }], executed.nodes)
    return (await this.tip())!
  }

  /**
   * Adds consecutive blocks of another edge. They replace stored ones only if they reach a later term that one of the
   * `trusted` edges has begun: a removed edge could otherwise continue the chain from before its removal. No change up
   * to the block `keptTo` is replaced. Throws Fault proof/invalid, and changes nothing then.
   */
  async adopt(offered: readonly SealedBlock[], trusted: readonly string[], keptTo = -1): Promise<Adoption> {
    const firstNew = offered.findIndex(({ number, hash }) => this.#database.header(number)?.hash !== hash)
    if (firstNew < 0) return { tip: await this.tip() }
    const blocks = offered.slice(firstNew)
    const from = blocks[0]!.number
    if (from <= this.#database.height()) {
      const differs = (what: string): Fault =>
        new Fault('proof/invalid', `block ${from} differs from the stored one, and ${what}`)
      const present = this.#database.terms().at(-1)!
      const later = blocks.find(({ term }) => compareTerms(term, present) > 0)
      if (later === undefined || !trusted.includes(later.term.sequencer))
        throw differs('no edge has taken over')
      if (this.#database.hasTransactions(from, keptTo)) throw differs('would replace confirmed changes')
    }
    return this.replace(blocks)
  }

  /** Stores valid blocks in place of any others from the first one's number on. Throws Fault proof/invalid. */
  async replace(blocks: readonly SealedBlock[]): Promise<Adoption> {
    const from = blocks[0]!.number
    const nodes = new Nodes(this.#database.node)
    const verified = await this.#verify(blocks, nodes)
    const last = this.#database.header(this.#database.height())
    const isFork = last !== undefined && from <= Number(last.number)
    const file = isFork
      ? this.#file.setAside(this.#database.endOf(from - 1), `discarded-${nowS()}-${last.hash.slice(2, 10)}`)
      : undefined
    if (isFork) this.#database.truncate(from - 1)
    this.#store(verified, nodes)
    return { tip: await this.tip(), ...(file !== undefined && { discarded: { from, file } }) }
  }

  /** Executes a block that may differ from the stored one, and stores nothing. Throws Fault proof/invalid. */
  async check(block: SealedBlock): Promise<void> {
    await this.#verify([block], new Nodes(this.#database.node))
  }

  /** Writes the file again from the database. Faults: state/broken if that lacks a block, and those of the disk. */
  async rebuildFile(): Promise<void> {
    const [database, damaged] = [this.#database, this.#file]
    function* lines() {
      yield Buffer.from(formatLine)
      for (let number = 0; number <= database.height(); number++) yield Buffer.from(database.lineOf(number))
    }
    keepAside(damaged.path, false, true)
    try {
      await writeWhole(damaged.path, lines(), { file: 0o600 })
    } finally {
      // A write can also fail after it has replaced the file.
      this.#file = new BlockFile(damaged.path)
      damaged.close()
    }
  }

  async close(): Promise<void> {
    this.#database.close()
    this.#file.close()
  }

  async #execute(term: Term, transactions: readonly string[]): Promise<Executed> {
    const number = this.#database.height() + 1
    const parent = this.#blockAt(number - 1)
    const [first] = transactions
    const actor = parent && first !== undefined ? await this.#admit(first, parent) : undefined
    const draft: Draft = {
      number,
      term: { number: term.number, sequencer: term.sequencer },
      time: nowS(),
      transactions,
      ...(actor !== undefined && { actor }),
    }
    const key = JSON.stringify([parent?.header.hash, draft])
    if (this.#last?.key === key) return this.#last.executed
    const nodes = new Nodes(this.#database.node)
    const executed = { ...(await this.#evm.execute(nodes, parent, draft)), draft, nodes }
    this.#last = { key, executed }
    return executed
  }

  /** Returns the actor of a transaction that may follow `parent`. Throws a Refusal, or Fault access/denied. */
  async #admit(transaction: string, parent: ParentBlock): Promise<string | undefined> {
    const call = this.#evm.callIn(transaction)
    const actor = await this.#team.actorOf(call)
    const read = async (data: string): Promise<string> =>
      (await this.#evm.call(new Nodes(this.#database.node), parent.header, { ...call, data })).data
    if (await replacesUnexpected(call.data, read))
      throw new Refusal('the name has other content than expected', contentChangedCode)
    return actor
  }

  #blockAt(number: number): ParentBlock | undefined {
    const header = this.#database.header(number)
    return header && { header, edges: this.#database.edgesAt(number) }
  }

  async #verify(blocks: readonly SealedBlock[], nodes: Nodes): Promise<Verified[]> {
    const from = blocks[0]!.number
    let parent = this.#blockAt(from - 1)
    let term: Term | undefined = this.#database.terms().find(({ lastBlock }) => lastBlock >= from - 1)
    const verified: Verified[] = []
    for (const block of blocks) {
      const invalid = (what: string): Fault => new Fault('proof/invalid', `block ${block.number} ${what}`)
      if (block.number !== Number(parent?.header.number ?? -1) + 1)
        throw invalid('does not follow the stored ones')
      if (block.number === 0 && block.hash !== this.#options.genesis)
        throw invalid('belongs to another network')
      if (term !== undefined && block.term.number <= term.number && compareTerms(block.term, term) !== 0)
        throw invalid('is not from the current sequencer')
      if (!isTextSigned(block.term.sequencer, 'block', block.hash, block.signature))
        throw invalid('has a wrong signature')
      const executed = await this.#evm.execute(nodes, parent, block).catch(error => {
        if (!(error instanceof Refusal || isFault(error, 'access/denied'))) throw error
        throw invalid(`is not valid: ${error.message}`)
      })
      if (executed.header.hash !== block.hash) throw invalid('does not have the hash of its execution')
      verified.push({ ...executed, block })
      parent = executed
      term = block.term
    }
    return verified
  }

  #store(verified: readonly Verified[], nodes: Nodes): void {
    const from = this.#database.endOf(verified[0]!.block.number - 1)
    const stored = this.#file.write(
      from,
      verified.map(({ block }) => block),
    )
    try {
      this.#database.append(
        verified.map((one, i) => ({ ...one, ...stored[i]! })),
        nodes.unsaved,
      )
    } catch (error) {
      // The next start would otherwise find a block that this edge has reported as not stored.
      this.#file.write(from, [])
      throw error
    }
  }

  async #replay(): Promise<void> {
    this.#file.requireFormat()
    if (!this.#isDatabaseOfFile()) this.#database.truncate(-1)
    for (;;) {
      const stored = this.#file.read(this.#database.endOf(this.#database.height()))
      if (stored.length === 0) return
      if (stored[0]!.block.number !== this.#database.height() + 1)
        throw this.#file.damaged('a block is out of order')
      const nodes = new Nodes(this.#database.node)
      const verified = await this.#verify(
        stored.map(({ block }) => block),
        nodes,
      ).catch(error => {
        throw isFault(error, 'proof/invalid') ? this.#file.damaged(error.message) : error
      })
      this.#database.append(
        verified.map((one, i) => ({ ...one, ...stored[i]! })),
        nodes.unsaved,
      )
    }
  }

  /** The file may have been replaced by a backup, or moved away. */
  #isDatabaseOfFile(): boolean {
    const height = this.#database.height()
    if (height < 0 || this.#database.header(0)!.hash !== this.#options.genesis) return false
    try {
      const [last] = this.#file.read(this.#database.endOf(height - 1), this.#database.endOf(height))
      return last?.block.hash === this.#database.header(height)!.hash
    } catch (error) {
      if (!isFault(error, 'state/broken')) throw error
      return false
    }
  }
}

/** The methods of a ledger, on this thread or on its own (open-ledger.ts). */
export type LedgerCalls = Pick<Ledger, keyof Ledger>
