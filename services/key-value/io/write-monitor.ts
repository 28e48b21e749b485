// Tells which keys the clients of a Valkey or Redis try to change. Replication omits a command without an effect, such
// as the DEL of a missing key. MONITOR shows it, even inside a script:
//
//   +1700000000.000000 [0 lua] "DEL" "caf\xc3\xa9"

import { connect, type Socket } from 'node:net'
import { bytesOf } from '../redis-protocol.ts'

/** An element of the reply to COMMAND. */
export type CommandInfo = [
  name: Buffer,
  arity: number,
  flags: string[],
  first: number,
  last: number,
  step: number,
]
/** Keys are in Latin-1. */
type OnWrite = (command: string, database: string, keys: string[]) => void

/** A longer line ends the monitor, because quoting large values costs the engine much time and memory. */
const lineBytesMax = 4 * 1024 * 1024
const escapes: Record<string, string> = { n: '\n', r: '\r', t: '\t', a: '\x07', b: '\b' }

export class WriteMonitor {
  readonly #socket: Socket
  readonly #writes: Map<string, CommandInfo>
  readonly #onWrite: OnWrite
  #onPong = (): void => {}

  constructor(path: string, password: string, commands: CommandInfo[], onWrite: OnWrite) {
    this.#writes = new Map(
      commands.filter(info => info[2].includes('write')).map(info => [`${info[0]}`, info]),
    )
    this.#onWrite = onWrite
    this.#socket = connect(path).setEncoding('latin1')
    this.#socket.write(Buffer.concat([['AUTH', '_edge', password], ['MONITOR']].map(bytesOf)))
    this.#socket.on('error', () => {}).once('close', () => this.#onPong())
    let rest = ''
    this.#socket.on('data', (text: string) => {
      const lines = text.split('\n')
      lines[0] = rest + lines[0]
      rest = lines.pop()!
      for (const line of lines) this.#read(line)
      if (rest.length > lineBytesMax) this.close()
    })
  }

  /** Waits for the reports of all commands so far. Returns false if some are missing. Calls must not overlap. */
  async catchUp(): Promise<boolean> {
    if (this.#socket.destroyed) return false
    this.#socket.write(bytesOf(['PING']))
    await new Promise<void>(resolve => (this.#onPong = resolve))
    return !this.#socket.destroyed
  }

  close(): void {
    this.#socket.destroy()
  }

  #read(line: string): void {
    if (line.startsWith('+PONG')) this.#onPong()
    if (line.startsWith('-')) this.close()
    const [, database = '', name = ''] = /^\S+ \[(\d+) \S+ "(\w+)"/.exec(line) ?? []
    const info = this.#writes.get(name.toLowerCase())
    if (info === undefined) return
    const [command, , flags, first, last, step] = info
    const args = argumentsOf(line)
    const end = last < 0 ? args.length + last : last
    const isKey = (i: number): boolean =>
      flags.includes('movablekeys') || (i >= first && i <= end && (i - first) % step === 0)
    this.#onWrite(`${command}`, database, args.filter((_, i) => isKey(i)).map(unescaped))
  }
}

function argumentsOf(line: string): string[] {
  const parts = line.replaceAll('\\\\', '\\x5c').replaceAll('\\"', '\\x22').split('"')
  return parts.filter((_, i) => i % 2 === 1)
}

function unescaped(text: string): string {
  return text.replace(
    /\\(?:x(..)|(.))/g,
    (_, hex, letter) => escapes[letter] ?? String.fromCharCode(Number(`0x${hex}`)),
  )
}
