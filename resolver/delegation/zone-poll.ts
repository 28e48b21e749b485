// The state of one question to the servers of a zone: who was asked, who failed, and the best reply so far.

import type { Message } from '../wire/message.ts'
import { type Name, rootName } from '../wire/name.ts'
import { type Cut, type Reply, replyOf } from './read-reply.ts'

export interface Candidate {
  readonly host: Name
  /** IP address. */
  readonly server: string
}

export interface ServerReply extends Candidate {
  readonly zone: Cut
  readonly reply: Reply
  readonly message?: Message | undefined
}

/** A zone that only resolvers serve should not cost a question to each of them. */
const weakRepliesMax = 3

export class ZonePoll {
  readonly id: number
  readonly zone: Cut
  readonly name: Name
  readonly type: number
  readonly isMinimised: boolean
  /** Host name of each server that was queried. */
  readonly asked = new Map<string, Name>()
  /** Servers that are late or returned an error. Another query form may help. */
  readonly failed: Candidate[] = []
  /** Servers that are queried last, because they gave an invalid answer before. */
  readonly deferred: Candidate[] = []
  overdueCount = 0
  retries = 0
  best: ServerReply
  #weakReplies = 0

  constructor(id: number, zone: Cut, name: Name, type: number, isMinimised: boolean) {
    this.id = id
    this.zone = zone
    this.name = name
    this.type = type
    this.isMinimised = isMinimised
    this.best = { zone, host: rootName, server: '', reply: { kind: 'lame', why: 'no server has an address' } }
  }

  get isAnswered(): boolean {
    const { reply } = this.best
    return reply.kind !== 'lame' && (reply.isWeak !== true || this.#weakReplies >= weakRepliesMax)
  }

  /** A reply replaces a failure, and a certain reply replaces a weak one. */
  receive(server: string, message: Message): void {
    const host = this.asked.get(server)!
    const reply = replyOf(message, this.zone.name, this.name, this.type)
    if (reply.kind === 'lame') this.#addFailed({ host, server })
    else if (reply.isWeak === true) this.#weakReplies++
    const isBetter = this.best.reply.kind === 'lame' || (reply.kind !== 'lame' && reply.isWeak !== true)
    if (isBetter) this.best = { zone: this.zone, host, server, reply, message }
  }

  noteOverdue(candidate: Candidate): void {
    this.overdueCount++
    this.#addFailed(candidate)
  }

  /** An error that a server has returned says more than `why`. */
  noteSilence(why: string): void {
    if (this.best.message === undefined) this.best = { ...this.best, reply: { kind: 'lame', why } }
  }

  #addFailed(candidate: Candidate): void {
    if (!this.failed.some(({ server }) => server === candidate.server)) this.failed.push(candidate)
  }
}
