// One connection to the embedded store: the commands about the connection itself, and the refusal of transactions.
// The edge of the client has checked its password.

import { isFault } from '../../../../base/fault.ts'
import { labelOfSpace } from '../../../../services/key-value/value-spaces.ts'
import type { Reply } from '../redis-protocol.ts'
import { commands } from './redis-commands.ts'
import { RedisError, syntaxError } from './redis-options.ts'
import { type CommandContext, valueBytesMax } from './redis-values.ts'

export interface SessionOptions extends CommandContext {
  /** Runs a command so that no other one sees a part of its changes. */
  readonly inOneStep: (command: () => Promise<Reply>) => Promise<Reply>
}

/** Libraries compare this with the version of Redis that they need. */
const serverVersion = '0.0.0'
const serverName = 'inxt-embedded'
const noTransactions = 'transactions need Valkey or Redis on the edges of this site'
const ok = { status: 'OK' }

export class RedisSession {
  readonly #options: SessionOptions
  #clientName = ''
  #isInTransaction = false
  /** Protocol version, set by HELLO. */
  version = 2

  constructor(options: SessionOptions) {
    this.#options = options
  }

  /** Never rejects for what a client can cause. Wait for each reply before the next command. */
  run(args: readonly Buffer[]): Promise<Reply> {
    return this.#answer(args[0]!.toString('latin1').toLowerCase(), args).catch(replyOf)
  }

  async #answer(name: string, args: readonly Buffer[]): Promise<Reply> {
    if (name === 'quit') return ok
    if (this.#isInTransaction || name === 'multi') return this.#refuseTransaction(name)
    const rest = args.slice(1)
    const command = commands.get(name)
    if (command === undefined) return this.#answerOther(name, args[0]!, rest)
    const { arity } = command
    if (arity > 0 ? args.length !== arity : args.length < -arity)
      return { error: `ERR wrong number of arguments for '${name}' command` }
    return this.#options.inOneStep(() => command.run(this.#options, rest))
  }

  /** MULTI succeeds, because clients send the commands of a transaction without waiting for its reply. */
  #refuseTransaction(name: string): Reply {
    this.#isInTransaction = name !== 'exec' && name !== 'discard'
    if (name === 'multi' || name === 'discard') return ok
    return {
      error: name === 'exec' ? `EXECABORT Transaction discarded: ${noTransactions}` : `ERR ${noTransactions}`,
    }
  }

  /** Answers the commands that use no keys. */
  #answerOther(name: string, sent: Buffer, args: readonly Buffer[]): Reply {
    const texts = args.map(arg => arg.toString())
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

  /** A connection stays with its site. */
  #authenticate(user: string | undefined): Reply {
    if (user === labelOfSpace(this.#options.site)) return ok
    throw new RedisError('WRONGPASS invalid username-password pair or user is disabled.')
  }

  #greet([version, ...args]: readonly string[]): Reply {
    if (version !== undefined && !/^[23]$/.test(version))
      throw new RedisError('NOPROTO unsupported protocol version')
    for (let i = 0; i < args.length;) {
      const arg = args[i]!.toLowerCase()
      if (arg === 'auth' && i + 2 < args.length) this.#authenticate(args[(i += 3) - 2])
      else if (arg === 'setname' && i + 1 < args.length) this.#clientName = args[(i += 2) - 1]!
      else throw syntaxError()
    }
    if (version !== undefined) this.version = Number(version)
    const pairs: [string, Reply][] = [
      ['server', serverName],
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
  #connectionCommand(name: string, args: readonly string[]): Reply | undefined {
    const [first = ''] = args
    switch (name) {
      case 'auth':
        return this.#authenticate(first)
      case 'hello':
        return this.#greet(args)
      case 'ping':
        return args.length === 0 ? { status: 'PONG' } : first
      case 'echo':
        return first
      case 'select':
        return first === '0' ? ok : { error: 'ERR DB index is out of range' }
      case 'time': {
        const now = this.#options.now()
        return [`${Math.floor(now / 1000)}`, `${Math.floor((now % 1000) * 1000)}`]
      }
      case 'info':
        return infoText(args.map(arg => arg.toLowerCase()))
      case 'command':
        return first.toLowerCase() === 'count' ? commands.size : []
      case 'client':
        return this.#clientCommand(first.toLowerCase(), args[1])
      default:
        return undefined
    }
  }

  #clientCommand(name: string, value = ''): Reply {
    if (name === 'setname') this.#clientName = value
    if (name === 'getname') return this.#clientName === '' ? null : this.#clientName
    if (name === 'id') return 1
    if (name === 'setname' || name === 'setinfo') return ok
    return { error: `ERR unknown subcommand '${name.slice(0, 128)}'. Try CLIENT HELP.` }
  }
}

/** Returns all sections if `names` is empty or has an alias for all. */
function infoText(names: readonly string[]): string {
  const sections = {
    Server: [`server_name:${serverName}`, `redis_version:${serverVersion}`, 'redis_mode:standalone'],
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
