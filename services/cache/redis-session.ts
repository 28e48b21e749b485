// One connection of a Redis client: who it is, the commands about the connection, and the order of answers.
//
// Reads run at the same time, because each may query another edge. A write waits for all commands before it, and the
// next commands wait for the write, so a pipeline means what it means in Redis.

import { fromUtf8 } from '../../base/bytes.ts'
import { isFault } from '../../base/fault.ts'
import { commands } from './redis-commands.ts'
import { RedisError, syntaxError } from './redis-options.ts'
import type { Reply } from './redis-protocol.ts'
import { type Command, type CommandContext, typeOf, valueBytesMax } from './redis-values.ts'

type Validity = (() => boolean) | undefined

export interface SessionOptions extends Omit<CommandContext, 'site'> {
  /** Returns whether the password is still valid, whenever it is called; undefined for a wrong one. */
  readonly authenticate: (user: string, password: string) => Validity | Promise<Validity>
  /** Returns where the values of a site are stored now. The default is its name. */
  readonly spaceOf?: (site: string) => string
  readonly onCommand: (site: string) => void
}

const noAuthentication = 'NOAUTH Authentication required.'
const serverVersion = '7.0.0'

/** Within a connection, reads wait for writes. Changes of keys never wait for each other. */
const waitsFor = {
  read: ['change', 'other'],
  change: ['read', 'other'],
  other: ['read', 'change', 'other'],
} as const

class CommandOrder {
  readonly #running = { read: 0, change: 0, other: 0 }
  /** Each promise resolves when all commands of its kind are answered. */
  readonly #ended: Record<Command['kind'], Promise<unknown>> = {
    read: Promise.resolve(),
    change: Promise.resolve(),
    other: Promise.resolve(),
  }

  /** No command may overtake those that have not begun. `#begun` resolves when the last of them begins. */
  #waiting = 0
  #begun: Promise<unknown> = Promise.resolve()

  run(kind: Command['kind'], answer: () => Promise<Reply>): Promise<Reply> {
    const earlier = waitsFor[kind].filter(one => this.#running[one] > 0).map(one => this.#ended[one])
    if (this.#waiting > 0) earlier.push(this.#begun)
    const reply = earlier.length === 0 ? answer() : this.#after(earlier).then(answer)
    const before = this.#ended[kind]
    const end = (): Promise<unknown> => {
      this.#running[kind]--
      return before
    }
    this.#running[kind]++
    this.#ended[kind] = reply.then(end, end)
    return reply
  }

  #after(earlier: readonly Promise<unknown>[]): Promise<unknown> {
    this.#waiting++
    this.#begun = Promise.all(earlier).then(() => this.#waiting--)
    return this.#begun
  }
}

export class RedisSession {
  readonly #options: SessionOptions
  #site: { readonly name: string; readonly space: string; readonly isValid: () => boolean } | undefined
  readonly #order = new CommandOrder()
  #clientName = ''
  /** HELLO sets the version of the protocol. */
  version = 2

  constructor(options: SessionOptions) {
    this.#options = options
  }

  get isAuthenticated(): boolean {
    return this.#site?.isValid() === true
  }

  /** Returns the site of the password, or undefined if there is no valid one. */
  get site(): string | undefined {
    return this.isAuthenticated ? this.#site!.name : undefined
  }

  /** Answers a GET without waiting, if its value is in memory. Call it only if all earlier commands are answered. */
  valueInMemory(word: Buffer): Uint8Array | undefined {
    const { site } = this
    const key = fromUtf8(word)
    if (site === undefined || key === undefined) return undefined
    const found = this.#options.values.peek(this.#site!.space, key)
    if (found?.value === undefined || typeOf(found) !== 'string') return undefined
    this.#options.onCommand(site)
    return found.value
  }

  /** Never rejects for what a client can cause. Call it in the order of the commands, without waiting. */
  run(words: readonly Buffer[]): Promise<Reply> {
    const name = words[0]!.toString('latin1').toLowerCase()
    const command = commands.get(name)
    return this.#order.run(command?.kind ?? 'read', () => this.#answer(name, words).catch(replyOf))
  }

  async #answer(name: string, words: readonly Buffer[]): Promise<Reply> {
    const rest = words.slice(1)
    const command = commands.get(name)
    if (command === undefined) return this.#answerOther(name, words[0]!, rest)
    if (!this.isAuthenticated) return { error: noAuthentication }
    const { arity } = command
    if (arity > 0 ? words.length !== arity : words.length < -arity)
      return { error: `ERR wrong number of arguments for '${name}' command` }
    const site = this.#site!.name
    this.#options.onCommand(site)
    return command.run({ ...this.#options, site: this.#site!.space }, rest)
  }

  /** Answers the commands that use no keys. */
  #answerOther(name: string, sent: Buffer, words: readonly Buffer[]): Reply | Promise<Reply> {
    const texts = words.map(word => word.toString())
    if (name === 'auth') return this.#authenticate(texts)
    if (name === 'hello') return this.#greet(texts)
    if (name === 'quit') return { status: 'OK' }
    if (!this.isAuthenticated) return { error: noAuthentication }
    const own = this.#connectionCommand(name, texts)
    if (own !== undefined) return own
    const shown = texts
      .map(text => `'${text.slice(0, 128)}' `)
      .join('')
      .slice(0, 128)
    return {
      error: `ERR unknown command '${sent.toString().slice(0, 128)}', with args beginning with: ${shown}`,
    }
  }

  async #authenticate(words: readonly string[]): Promise<Reply> {
    if (words.length === 0 || words.length > 2) throw syntaxError()
    const [user, password] = words.length === 2 ? words : ['default', words[0]]
    const isValid = await this.#options.authenticate(user!, password!)
    if (isValid === undefined)
      throw new RedisError('WRONGPASS invalid username-password pair or user is disabled.')
    const spaceNow = (): string => this.#options.spaceOf?.(user!) ?? user!
    const space = spaceNow()
    this.#site = { name: user!, space, isValid: () => isValid() && spaceNow() === space }
    return { status: 'OK' }
  }

  async #greet([version, ...words]: readonly string[]): Promise<Reply> {
    if (version !== undefined && !/^[23]$/.test(version))
      throw new RedisError('NOPROTO unsupported protocol version')
    for (let i = 0; i < words.length; ) {
      const word = words[i]!.toLowerCase()
      if (word === 'auth' && i + 2 < words.length) await this.#authenticate(words.slice(i + 1, (i += 3)))
      else if (word === 'setname' && i + 1 < words.length) this.#clientName = words[(i += 2) - 1]!
      else throw syntaxError()
    }
    if (!this.isAuthenticated) return { error: noAuthentication }
    if (version !== undefined) this.version = Number(version)
    const pairs: [string, Reply][] = [
      ['server', 'redis'],
      ['version', serverVersion],
      ['proto', this.version],
      ['id', 1],
      ['mode', 'standalone'],
      ['role', 'master'],
      ['modules', []],
    ]
    return { pairs }
  }

  /** Returns undefined for an unknown command. */
  #connectionCommand(name: string, words: readonly string[]): Reply | undefined {
    const [first = ''] = words
    switch (name) {
      case 'ping':
        return words.length === 0 ? { status: 'PONG' } : first
      case 'echo':
        return first
      case 'select':
        return first === '0' ? { status: 'OK' } : { error: 'ERR DB index is out of range' }
      case 'time': {
        const now = this.#options.now()
        return [`${Math.floor(now / 1000)}`, `${Math.floor((now % 1000) * 1000)}`]
      }
      case 'info':
        return infoText(words.map(word => word.toLowerCase()))
      case 'command':
        return first.toLowerCase() === 'count' ? commands.size : []
      case 'client':
        return this.#clientCommand(first.toLowerCase(), words[1])
      default:
        return undefined
    }
  }

  #clientCommand(name: string, value = ''): Reply {
    if (name === 'setname') this.#clientName = value
    if (name === 'getname') return this.#clientName === '' ? null : this.#clientName
    if (name === 'id') return 1
    if (name === 'setname' || name === 'setinfo') return { status: 'OK' }
    return { error: `ERR unknown subcommand '${name.slice(0, 128)}'. Try CLIENT HELP.` }
  }
}

/** Sections without names, or with one of the names for all, are all sections. */
function infoText(names: readonly string[]): string {
  const sections = {
    Server: [`redis_version:${serverVersion}`, 'redis_mode:standalone'],
    Memory: [`value_bytes_max:${valueBytesMax}`],
    // Clients wait for the end of loading.
    Persistence: ['loading:0'],
    Replication: ['role:master', 'connected_slaves:0'],
  }
  const isAll = names.length === 0 || names.some(name => /^(all|default|everything)$/.test(name))
  return Object.entries(sections)
    .filter(([name]) => isAll || names.includes(name.toLowerCase()))
    .map(([name, lines]) => [`# ${name}`, ...lines, ''].join('\r\n'))
    .join('\r\n')
}

/** Translates a failure into the error text of Redis. Any other error is a bug, and is thrown. */
function replyOf(error: unknown): Reply {
  if (error instanceof RedisError) return { error: error.message }
  if (!isFault(error)) throw error
  if (error.code === 'store/full') return { error: "OOM command not allowed when used memory > 'maxmemory'." }
  return { error: `CLUSTERDOWN ${error.message}` }
}
