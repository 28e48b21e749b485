// Connects the turns at reading a public chain (sync/poll-turns.ts) to the follower and to the other edges.

import { Fault, withoutFault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { realRandom } from '../../base/io/secure-random.ts'
import { PeerRequests } from '../../overlay/io/peer-requests.ts'
import type { FollowStatus, PollSchedule } from '../../registry-contract/io/follow-chain.ts'
import type { TextRecords } from '../../registry-contract/io/text-records.ts'
import { PollTurns, type TurnReport, turnsMax } from '../../registry-contract/sync/poll-turns.ts'
import type { EdgeContext } from '../edge-context.ts'
import type { Network } from '../live-network.ts'
import { ReportRecipients } from './report-recipients.ts'

/** A report can move the next read, so the time is checked at this interval. */
const checkMs = 200
const reportBytes = 17
/** The first byte of a report. */
const kinds = { change: 0, turn: 1, futile: 2 }

export class ChainTurns implements PollSchedule {
  readonly pauseMsMax: number
  readonly #turns: PollTurns
  readonly #records: Pick<TextRecords, 'version'>
  readonly #log: EdgeContext['log']
  #send = (_: TurnReport): void => {}
  #changedBlock = 0
  #recordChanges = 0

  constructor(
    { settings, log }: Pick<EdgeContext, 'settings' | 'log'>,
    records: Pick<TextRecords, 'version'>,
  ) {
    const turnMs = settings['chain.turnMs']
    const pollMs = settings['chain.pollMs']
    this.pauseMsMax = turnsMax * turnMs
    this.#turns = new PollTurns({ turnMs, pollMs, random: realRandom, send: report => this.#send(report) })
    this.#records = records
    this.#log = log
  }

  /** Call it for each block that changed the registry. */
  changed(block: number): void {
    this.#changedBlock = block
  }

  /** Call it for each block with events, also if it is read again. */
  confirm(block: number): void {
    this.#turns.confirm(block)
  }

  failed(): void {
    this.#turns.giveBack()
  }

  async wait({ height, pace }: Pick<FollowStatus, 'height' | 'pace'>, signal: AbortSignal): Promise<void> {
    const version = await this.#records.version().catch(withoutFault)
    this.#recordChanges = Number(version) || this.#recordChanges
    this.#turns.end(
      height,
      { block: this.#changedBlock, records: this.#recordChanges },
      realClock.now(),
      pace,
    )
    const leftMs = (): number => this.#turns.dueAt() - realClock.now()
    while (leftMs() > 0 && !signal.aborted) await delay(Math.min(leftMs(), checkMs), signal)
    if (!signal.aborted) this.#turns.begin(realClock.now())
  }

  /** Until this is called, the edge takes every turn itself. */
  connect({ overlay, members, registered, standing }: Network): void {
    const onBug = (err: unknown): void =>
      this.#log.error({ err }, 'a report on the chain failed because of a bug')
    const requests = new PeerRequests(overlay.channel, {
      name: 'chain-turns',
      bytesMax: reportBytes,
      timeoutMs: 5000,
      answer: (bytes, from) => {
        this.#turns.receive(decodeReport(bytes), from, realClock.now())
        return new Uint8Array()
      },
      onBug,
    })
    const recipients = new ReportRecipients(overlay.peer)
    this.#send = report => {
      // A turn at a frozen endpoint would only postpone those of the others.
      if (standing.isBehind && !report.isFutile) return
      for (const peer of recipients.next(members(), registered()))
        requests.ask(peer, encodeReport(report)).catch(withoutFault).catch(onBug)
    }
  }
}

function encodeReport({ isTurn, isFutile, block, records }: TurnReport): Uint8Array {
  const bytes = Buffer.alloc(reportBytes, isTurn ? kinds.turn : isFutile ? kinds.futile : kinds.change)
  bytes.writeDoubleBE(block, 1)
  bytes.writeDoubleBE(records, 9)
  return bytes
}

function decodeReport(request: Uint8Array): TurnReport {
  if (request.length !== reportBytes) throw new Fault('bytes/malformed', 'the report has a wrong length')
  const bytes = Buffer.from(request)
  return {
    isTurn: bytes[0] === kinds.turn,
    isFutile: bytes[0] === kinds.futile,
    block: bytes.readDoubleBE(1),
    records: bytes.readDoubleBE(9),
  }
}
