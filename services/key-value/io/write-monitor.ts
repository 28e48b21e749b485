// Tells which keys the clients of a Valkey or Redis try to change. Replication omits a command without an effect, such
// as the DEL of a missing key. MONITOR shows it, even inside a script:
//
//   +1700000000.000000 [0 lua] "DEL" "caf\xc3\xa9"

import { connect, type Socket } from 'node:net'
import { Fault } from '../../../base/fault.ts'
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

export interface Write {
  readonly command: string
  readonly database: number
  /** The keys, the key and fields of a hash, or the databases of SWAPDB, in Latin-1. */
  readonly args: string[]
}

/** A longer command is reported in parts, which all begin with its first key. */
const argsMax = 10_000
const wholeLines = /(?<=\n)[^"\n]*"(\w+)"[^\n]*\n/g

export class WriteMonitor {
  readonly #socket: Socket
  readonly #commands: Map<string, CommandInfo>
  #onPong = (): void => {}

  /** Reading pauses during `onWrites`, and ends if that fails. */
  constructor(
    path: string,
    password: string,
    commands: CommandInfo[],
    onWrites: (writes: Write[]) => Promise<void>,
  ) {
    this.#commands = new Map(
      commands.filter(info => info[2].includes('write')).map(info => [`${info[0]}`, info]),
    )
    this.#socket = connect(path).setEncoding('latin1')
    this.#socket.write(Buffer.concat([['AUTH', '_edge', password], ['MONITOR']].map(bytesOf)))
    this.#socket.on('error', () => {}).once('close', () => this.#onPong())
    this.#read(onWrites).catch(() => this.close())
  }

  /** Waits until all writes so far are handled. Calls must not overlap. Fault net/unreachable. */
  async catchUp(): Promise<void> {
    this.#socket.write(bytesOf(['PING']))
    if (!this.#socket.destroyed) await new Promise<void>(resolve => (this.#onPong = resolve))
    if (this.#socket.destroyed) throw new Fault('net/unreachable', 'the engine no longer reports its writes')
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Keeps no values. `rest` is an escape that the end of a chunk has cut. */
  async #read(onWrites: (writes: Write[]) => Promise<void>): Promise<void> {
    const newLine = () => ({
      head: '',
      command: '',
      text: '',
      quotes: 0,
      fieldsAt: Infinity,
      args: [] as string[],
    })
    let line = newLine()
    let rest = ''
    for await (const chunk of this.#socket) {
      const text = `${rest}${chunk}`
        .replace(wholeLines, (whole, name) => (this.#commands.has(name.toLowerCase()) ? whole : ''))
        .replaceAll('\\\\', '\\x5c')
        .replaceAll('\\"', '\\x22')
      rest = /\\(x.?)?$/.exec(text.slice(-3))?.[0] ?? ''
      const writes: Write[] = []
      const report = ({ head, command, args } = line): void => {
        writes.push({ command, database: Number(/\[(\d+)/.exec(head)![1]), args: [...args] })
        args.length = 1
      }
      let hasPong = false
      for (const part of text.slice(0, text.length - rest.length).split(/(["\n])/)) {
        const { head, command, args, quotes } = line
        const info = this.#commands.get(command)
        const index = quotes >> 1
        const isWanted = index === 0 || (info !== undefined && isName(command, info, index, line.fieldsAt))
        if (args.length >= argsMax) report()
        if (part === '\n') {
          if (head.startsWith('-')) return this.close()
          hasPong ||= head.startsWith('+PONG')
          if (info) report()
          line = newLine()
        } else if (part !== '"') {
          if (quotes === 0) line.head += part
          else if (quotes % 2 === 1 && (isWanted || line.text.length <= 'FIELDS'.length))
            line.text += unescaped(part)
        } else if (line.quotes++ % 2 === 1) {
          if (index === 0) line.command = line.text.toLowerCase()
          else if (isWanted) args.push(line.text)
          else if (/^FIELDS$/i.test(line.text)) line.fieldsAt = Math.min(line.fieldsAt, index + 2)
          line.text = ''
        }
      }
      await onWrites(writes)
      if (hasPong) this.#onPong()
    }
  }
}

/** Whether the argument `i` belongs in a `Write`. `fieldsAt` is the index after "FIELDS count". */
function isName(
  command: string,
  [, , flags, first, last, step]: CommandInfo,
  i: number,
  fieldsAt: number,
): boolean {
  if (/store$|^pfmerge$/.test(command)) return i === 1
  if (/^(copy|bitop)$/.test(command)) return i === 2
  if (/^(swapdb|hdel)$/.test(command) || flags.includes('movablekeys')) return true
  if (i === 1 || !command.startsWith('h'))
    return i >= first && (last < 0 || i <= last) && (i - first) % step === 0
  if (/^h(m?set|setnx|incrby.*)$/.test(command)) return i % 2 === 0
  return i >= fieldsAt && (command !== 'hsetex' || (i - fieldsAt) % 2 === 0)
}

function unescaped(text: string): string {
  if (!text.includes('\\')) return text
  const json = text.replaceAll('\\x', '\\u00').replaceAll('\\a', '\\u0007')
  return JSON.parse(`"${json}"`)
}
