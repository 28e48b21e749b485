// What the commands of a Redis client have done to its connection, and so whether another connection can run its next
// ones. A command that is not listed here may do anything, and binds the client to its connection for good.

import { RedisScanner } from './redis-scanner.ts'

const namesIn = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/))

/** Commands that return one reply at once, and depend only on the connection's database and protocol. */
const shareable = namesIn(`
  append bitcount bitfield bitop bitpos copy dbsize decr decrby del dump echo eval eval_ro evalsha evalsha_ro exists
  expire expireat expiretime fcall fcall_ro geoadd geodist geopos geosearch get getbit getdel getex getrange getset hdel
  hexists hexpire hget hgetall hincrby hincrbyfloat hkeys hlen hmget hmset hrandfield hscan hset hsetnx hstrlen httl
  hvals incr incrby incrbyfloat keys lindex linsert llen lmove lmpop lpop lpos lpush lpushx lrange lrem lset ltrim mget
  mset msetnx persist pexpire pexpireat pexpiretime pfadd pfcount pfmerge ping psetex pttl publish randomkey rename
  renamenx restore rpop rpoplpush rpush rpushx sadd scan scard sdiff sdiffstore set setbit setex setnx setrange sinter
  sintercard sinterstore sismember smembers smismember smove sort spop spublish srandmember srem sscan strlen sunion
  sunionstore time touch ttl type unlink xack xadd xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xrevrange
  xtrim zadd zcard zcount zdiff zincrby zinter zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange
  zrangebylex zrangebyscore zrangestore zrank zrem zremrangebylex zremrangebyrank zremrangebyscore zrevrange
  zrevrangebylex zrevrangebyscore zrevrank zscan zscore zunion zunionstore`)

/** Commands that need a dedicated connection, return one reply, and leave no state that affects `shareable` ones. */
const passing = namesIn(`
  blmove blmpop blpop brpop brpoplpush bzmpop bzpopmax bzpopmin command config flushall flushdb function info memory
  object pubsub script unwatch wait watch xread xreadgroup`)
const passingOfClient = namesIn('getname id info list maint_notifications setinfo setname')

/** Captures the word count, the command name, and the first argument if it is a short word. */
const commandStart = /^\*([1-9]\d*)\r\n\$\d+\r\n(\w+)\r\n(?:\$\d+\r\n(\w+)\r\n)?/
const commandStartBytes = 64
/** The embedded store closes a connection at 10,000 arguments. */
const sharedWordsMax = 1000
const lineFeed = 0x0a
const carriageReturn = 0x0d
const dollar = 0x24
const asterisk = 0x2a
const minus = 0x2d
const zero = 0x30

export class ClientState {
  readonly #commands = new RedisScanner('commands')
  readonly #replies = new RedisScanner('replies')
  #sent = 0
  #answered = 0
  /** Sequence numbers of the commands that must succeed for the state below to be correct. */
  readonly #assumed = new Set<number>()
  #protocol = '2'
  #database = '0'
  #session = '2 0'
  #isInTransaction = false
  #isBound = false

  /** Returns the protocol and the database if a connection with these can run the next commands. */
  get session(): string | undefined {
    const isIdle = this.#answered === this.#sent && this.#commands.isBetweenMessages
    return isIdle && !this.#isBound && !this.#isInTransaction ? this.#session : undefined
  }

  /** Call it with everything that is sent over the client's own connection. */
  send(chunk: Buffer): void {
    for (let at = 0; at >= 0 && at < chunk.length && !this.#isBound; at = this.#commands.end(chunk, at)) {
      if (!this.#commands.isBetweenMessages) continue
      const [, words, name = '', argument = ''] =
        commandStart.exec(chunk.toString('latin1', at, at + commandStartBytes)) ?? []
      this.#sent++
      this.#isBound = !this.#follow(name.toLowerCase(), argument.toLowerCase(), Number(words))
    }
  }

  /** Call it with everything that arrives on the client's own connection. Returns the number of replies that end. */
  receive(chunk: Buffer): number {
    const before = this.#answered
    for (let at = 0; at < chunk.length && !this.#isBound; this.#answered++) {
      if (this.#replies.isBetweenMessages && this.#assumed.delete(this.#answered + 1))
        this.#isBound = chunk[at] === minus
      if ((at = this.#replies.end(chunk, at)) < 0) break
    }
    return this.#answered - before
  }

  /** Returns false if the effect of the command is unknown. */
  #follow(name: string, argument: string, words: number): boolean {
    if (shareable.has(name) || passing.has(name)) return true
    if (name === 'client') return passingOfClient.has(argument)
    if (name === 'multi') return (this.#isInTransaction = true)
    if (name === 'exec' || name === 'discard') this.#isInTransaction = false
    else if (this.#isInTransaction) return false
    else if (name === 'select' && argument !== '') this.#database = argument
    else if (name === 'hello' && (argument !== '' || words === 1)) this.#protocol = argument || this.#protocol
    else return false
    this.#session = `${this.#protocol} ${this.#database}`
    // A client that sends thousands of transactions without waiting gains nothing from a shared connection.
    return this.#assumed.add(this.#sent).size < 1000
  }
}

/**
 * Returns the number of commands in a chunk if all are whole and shareable, and otherwise 0. The check is strict,
 * because an engine closes the connection after a malformed command.
 */
export function countShareable(chunk: Uint8Array): number {
  let count = 0
  // `words` are still to come in the present command.
  for (let at = 0, words = 0, isName = false; at < chunk.length || words > 0;) {
    if (chunk[at++] !== (words === 0 ? asterisk : dollar)) return 0
    const start = at
    let number = 0
    for (; chunk[at]! >= zero && chunk[at]! <= zero + 9; at++) number = 10 * number + chunk[at]! - zero
    if (at === start || (at > start + 1 && chunk[start] === zero) || !isLineEnd(chunk, at)) return 0
    at += 2
    if (words === 0) {
      if (number < 1 || number > sharedWordsMax) return 0
      words = number
      isName = true
      count++
    } else {
      if (!isLineEnd(chunk, at + number) || (isName && !isShareable(chunk, at, at + number))) return 0
      at += number + 2
      words--
      isName = false
    }
  }
  return count
}

const isLineEnd = (chunk: Uint8Array, at: number): boolean =>
  chunk[at] === carriageReturn && chunk[at + 1] === lineFeed

/** Trie of the shareable names in upper and lower case. Making a string of each name would dominate the cost. */
interface Letter {
  isEnd: boolean
  readonly next: Map<number, Letter>
}
const firstLetter: Letter = { isEnd: false, next: new Map() }
for (const name of shareable) {
  let letter = firstLetter
  for (const character of name) {
    const next = letter.next.get(character.charCodeAt(0)) ?? { isEnd: false, next: new Map() }
    letter.next.set(character.charCodeAt(0), next).set(character.toUpperCase().charCodeAt(0), next)
    letter = next
  }
  letter.isEnd = true
}

function isShareable(chunk: Uint8Array, start: number, end: number): boolean {
  let letter: Letter | undefined = firstLetter
  for (let at = start; at < end && letter !== undefined; at++) letter = letter.next.get(chunk[at]!)
  return letter?.isEnd === true
}
