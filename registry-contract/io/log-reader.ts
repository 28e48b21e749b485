// Reads the logs of any number of blocks from one endpoint, in ranges as wide as it accepts.
//
// Some endpoints accept 5 blocks in a request, others 100,000 as long as few logs are in them. The width is learned
// from rejections, which often name it, and kept for later calls.

import { Fault, isFault } from '../../base/fault.ts'
import { type MinedLog, parseLogs } from '../sync/parse-answers.ts'
import { blocksIn, limitOf } from './endpoint-limits.ts'
import { isTimeout, type Rpc } from './json-rpc.ts'

export interface LogRange {
  /** `address` and `topics` of eth_getLogs. */
  readonly filter: object
  readonly from: number
  readonly to: number
  readonly logsMax: number
  /** Request budget. Exceeding it throws `chain/unreachable`. */
  readonly requestsMax?: number | undefined
}

export interface LogReader {
  /** Returns the logs in rising order. Throws `chain/unreachable`, `bytes/malformed` or `bytes/too-large`. */
  read(range: LogRange): Promise<MinedLog[]>
}

/** Maximum concurrent range requests. */
const together = 4
/** Factor by which a range shrinks after a timeout. */
const timeoutDivisor = 8
/** Factor by which `readNewest` shrinks a range after a refusal that names no limit. */
const refusalDivisor = 8

interface Rejection {
  readonly fault: Fault
  /** Width for the next request; undefined if a smaller range does not help. */
  readonly width: number | undefined
  /** The endpoint accepts no wider range, however few logs are in it. */
  readonly isFixed: boolean
}

export function quantity(number: number): string {
  return `0x${number.toString(16)}`
}

async function request(
  rpc: Pick<Rpc, 'request' | 'host'>,
  { filter, logsMax }: LogRange,
  from: number,
  to: number,
): Promise<MinedLog[] | Rejection> {
  const count = to - from + 1
  const half = count > 1 ? Math.floor(count / 2) : undefined
  try {
    const span = { ...filter, fromBlock: quantity(from), toBlock: quantity(to) }
    const answer = await rpc.request('eth_getLogs', [span])
    if ('result' in answer) {
      const logs = parseLogs(answer.result, logsMax)
      if (logs.every(({ blockNumber }) => blockNumber >= from && blockNumber <= to)) return logs
      throw new Fault('bytes/malformed', 'The endpoint answered with logs of other blocks.')
    }
    const { refusal } = answer
    const limit = limitOf(refusal)
    const fault = new Fault('chain/unreachable', `${rpc.host} refused eth_getLogs: ${refusal.message}.`)
    if (limit === undefined) return { fault, width: undefined, isFixed: false }
    const named = blocksIn(refusal.message)
    const width = named !== undefined && named < count ? named : half
    return { fault, width, isFixed: limit === 'range' }
  } catch (error) {
    if (isFault(error, 'bytes/too-large')) return { fault: error, width: half, isFixed: false }
    if (!isTimeout(error) || half === undefined) throw error
    return { fault: error as Fault, width: Math.ceil(count / timeoutDivisor), isFixed: false }
  }
}

/**
 * Reads backwards from `range.to` with at most `requestsMax` requests, or until `answersMax` of them have succeeded.
 * The logs are in rising order.
 */
export async function readNewest(
  rpc: Pick<Rpc, 'request' | 'host'>,
  range: LogRange,
  requestsMax: number,
  answersMax = requestsMax,
) {
  let logs: MinedLog[] = []
  let { to } = range
  let width = to - range.from + 1
  for (
    let sent = 0, answers = 0;
    sent < requestsMax && answers < answersMax && to >= range.from && width > 0;
    sent++
  ) {
    const from = Math.max(range.from, to - width + 1)
    const answer = await request(rpc, range, from, to)
    if ('fault' in answer) {
      const count = to - from + 1
      const isNamed = answer.width !== undefined && answer.width !== Math.floor(count / 2)
      width = isNamed ? answer.width : Math.floor(count / refusalDivisor)
    } else {
      logs = answer.concat(logs)
      to = from - 1
      answers++
    }
  }
  return { logs, isComplete: to < range.from, oldestBlock: to + 1 }
}

export function createLogReader(rpc: Pick<Rpc, 'request' | 'host'>): LogReader {
  let width = Number.POSITIVE_INFINITY
  let widthMax = Number.POSITIVE_INFINITY
  const requireFew = ({ from, to, requestsMax = Number.POSITIVE_INFINITY }: LogRange): void => {
    const count = to - from + 1
    if (count / width <= requestsMax) return
    const what = `${rpc.host} lists the events of ${width} blocks at a time, and there are ${count}.`
    throw new Fault('chain/unreachable', what, {
      hint: 'Use an endpoint that accepts larger ranges.',
    })
  }
  return {
    async read(range) {
      const found: MinedLog[] = []
      let next = range.from
      let timeouts = 0
      while (next <= range.to) {
        requireFew({ ...range, from: next })
        const spans: [from: number, to: number][] = []
        for (let from = next; from <= range.to && spans.length < together; from += width)
          spans.push([from, Math.min(from + width - 1, range.to)])
        const answers = await Promise.all(spans.map(span => request(rpc, range, ...span)))
        let rejection: Rejection | undefined
        for (const [i, answer] of answers.entries()) {
          if ('fault' in answer) {
            rejection = answer
            break
          }
          found.push(...answer)
          next = spans[i]![1] + 1
        }
        if (found.length > range.logsMax)
          throw new Fault('bytes/too-large', `${rpc.host} lists more than ${range.logsMax} events.`)
        if (rejection === undefined) {
          width = Math.min(2 * width, widthMax)
          continue
        }
        // An endpoint that answers nothing at all is not slow because of the range.
        if (isTimeout(rejection.fault) && ++timeouts > 2) throw rejection.fault
        if (rejection.width === undefined) throw rejection.fault
        width = rejection.width
        if (rejection.isFixed) widthMax = width
      }
      return found
    },
  }
}
