// The embedded chain: anvil from its npm package, as a child process with its state in one file.
//
// anvil can store its state itself (`--state`), but rewrites the file in place at every interval: if it is killed
// meanwhile, the file is incomplete and anvil rejects it at the next start. So this file requests the state
// (`anvil_dumpState`) after a new block and replaces the file by a rename: a kill loses what came after the last
// write. anvil runs in its own process group, so that Ctrl-C does not reach it and the state is written before it ends.
// Its genesis header has an empty state root, which no storage proof matches, so a new chain mines one block.

import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { Fault, isFault } from '../../../base/fault.ts'
import { delay, realClock } from '../../../base/io/clock.ts'
import { fileLimits, readJson, writeWhole } from '../../../base/io/file.ts'
import { parseData, parseQuantity } from '../../sync/parse-answers.ts'
import { createRpc, type Rpc } from '../json-rpc.ts'
import { anvilBinary } from './foundry.ts'

/** The mnemonic of every development chain. Its accounts have no value elsewhere. */
export const devnetMnemonic = 'test test test test test test test test test test test junk'

export interface AnvilOptions {
  readonly host?: string
  /** 0 selects a free port. */
  readonly port: number
  readonly chainId?: number
  readonly mnemonic?: string
  /** Without a file the state is lost at the end. */
  readonly stateFile?: string
  readonly stateIntervalMs?: number
  readonly startDeadlineMs?: number
  /** Called if the state could not be written. The write is retried at the next interval. */
  readonly onFault?: (fault: Fault) => void
}

export interface Anvil {
  readonly url: string
  readonly port: number
  readonly pid: number
  /** Resolves when the process has ended, for any reason. */
  readonly exited: Promise<void>
  /** Writes the state, ends the process (SIGKILL after a deadline) and waits for it; may be called again. */
  stop(): Promise<void>
}

const defaults = {
  host: '127.0.0.1',
  chainId: 31_337,
  mnemonic: devnetMnemonic,
  stateIntervalMs: 1_000,
  startDeadlineMs: 60_000,
}
const stopDeadlineMs = 3_000
/** Some 150,000 transactions. Node.js cannot read a text that is much longer. */
const stateBytesMax = 500 * 1024 * 1024
/**
 * Minimum pause after a write, as a multiple of its duration. Writing the state of 100,000 transactions blocks the
 * chain for seconds.
 */
const pausePerWrite = 5

/** Returns whether the file exists. Throws `state/broken` if anvil could not start from it. */
async function checkState(file: string): Promise<boolean> {
  const state = await readJson(file, fileLimits.large)
  if (state === undefined) return false
  const { block, accounts } = (state ?? {}) as Record<string, unknown>
  const whole = [block, accounts].every(part => typeof part === 'object' && part !== null)
  if (!whole) throw new Fault('state/broken', `${file} does not contain the state of a chain.`)
  return true
}

/** Waits for the line `Listening on host:port`, which anvil prints when it accepts requests. */
function listening(child: ChildProcess, name: string, deadlineMs: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const words: string[] = []
    const late = setTimeout(
      () => fail('chain/unreachable', `anvil did not start in ${deadlineMs} ms.`),
      deadlineMs,
    )
    const fail = (code: 'chain/unreachable' | 'net/port-taken' | 'state/broken', what: string): void => {
      clearTimeout(late)
      child.kill('SIGKILL')
      reject(new Fault(code, what))
    }
    createInterface({ input: child.stderr! }).on('line', line => words.length < 20 && words.push(line))
    createInterface({ input: child.stdout! }).on('line', line => {
      const match = /^Listening on .*:(\d+)$/.exec(line)
      if (!match) return
      clearTimeout(late)
      resolve(Number(match[1]))
    })
    child.once('error', cause => fail('chain/unreachable', `anvil cannot be run: ${cause.message}.`))
    // `close`, not `exit`: only then is its output complete.
    child.once('close', () => {
      const text = words.join(' ').slice(0, 300)
      if (/address already in use/i.test(text)) fail('net/port-taken', `Port ${name} is taken.`)
      else if (/load-state/i.test(text)) fail('state/broken', `anvil rejects its state file: ${text}`)
      else fail('chain/unreachable', `anvil exited immediately: ${text || 'without output'}`)
    })
  })
}

/** Writes the state if there is a new block; one dump at a time. */
function createStateWriter(rpc: Rpc, file: string): () => Promise<void> {
  let keptHash = ''
  return async () => {
    const block = (await rpc.call('eth_getBlockByNumber', ['latest', false])) as { hash?: unknown } | null
    const hash = parseData(block?.hash, 'block hash', { bytes: 32 })
    if (hash === keptHash) return
    const answer = await rpc.call('anvil_dumpState', [])
    const packed = Buffer.from(parseData(answer, 'state', { bytesMax: stateBytesMax }).slice(2), 'hex')
    const state = await promisify(gunzip)(packed, { maxOutputLength: stateBytesMax }).catch(error => {
      throw new Fault('state/unwritten', `The chain's state cannot be unpacked: ${error.message}`)
    })
    await writeWhole(file, state)
    keptHash = hash
  }
}

async function keepUntil(signal: AbortSignal, intervalMs: number, keep: () => Promise<void>): Promise<void> {
  let pauseMs = intervalMs
  while (!signal.aborted) {
    await delay(pauseMs, signal)
    const startedAt = realClock.now()
    if (!signal.aborted) await keep()
    pauseMs = Math.max(intervalMs, pausePerWrite * (realClock.now() - startedAt))
  }
}

/** Faults: `net/port-taken`, `state/broken`, `tool/missing`, `chain/unreachable`; no process is left after them. */
export async function startAnvil(given: AnvilOptions): Promise<Anvil> {
  const options = { ...defaults, ...given }
  const kept = options.stateFile !== undefined && (await checkState(options.stateFile))
  const flags = Object.entries({
    '--host': options.host,
    '--port': String(options.port),
    '--chain-id': String(options.chainId),
    '--mnemonic': options.mnemonic,
    ...(kept && { '--load-state': options.stateFile! }),
  }).flat()
  const child = spawn(anvilBinary(), flags, {
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
    windowsHide: true,
  })
  const exited = new Promise<void>(resolve => {
    child.once('exit', () => resolve())
    child.once('error', () => resolve())
  })
  const port = await listening(child, `${options.host}:${options.port}`, options.startDeadlineMs)
  const url = `http://${options.host}:${port}`
  const rpc = createRpc({ url, bytesMax: 2 * stateBytesMax })
  const over = new AbortController()
  const keep = options.stateFile === undefined ? async () => {} : createStateWriter(rpc, options.stateFile)

  const end = async (): Promise<void> => {
    child.kill('SIGTERM')
    const hard = setTimeout(() => child.kill('SIGKILL'), stopDeadlineMs)
    await exited
    clearTimeout(hard)
    await rpc.close()
  }
  try {
    const height = parseQuantity(await rpc.call('eth_blockNumber', []), 'block number')
    if (height === 0) await rpc.call('evm_mine', [])
    await keep()
  } catch (error) {
    await end()
    throw error
  }

  const writeState = (): Promise<void> =>
    keep().catch(error => {
      if (!isFault(error)) throw error
      options.onFault?.(error)
    })
  const keeping = keepUntil(over.signal, options.stateIntervalMs, writeState)
  exited.then(() => over.abort())
  let stopped: Promise<void> | undefined
  const stop = async (): Promise<void> => {
    over.abort()
    await keeping
    if (child.exitCode === null && child.signalCode === null) await writeState()
    await end()
  }
  return { url, port, pid: child.pid!, exited, stop: () => (stopped ??= stop()) }
}
