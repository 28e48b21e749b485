// Turns the response of an edge into a checked value or a Fault. Commands, edges and the dashboard's page share it.

import * as v from 'valibot'
import { Fault, type FaultCode, faultCodes, isFault } from '../fault.ts'
import { parseJson, type Schema } from '../schema.ts'
import { printableText } from '../text/printable-text.ts'
import type { ResponseOf, RouteDefinition } from './route.ts'

export type JsonRoute = RouteDefinition & { readonly response: Schema }

const problem = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    code: v.optional(v.string(), ''),
    what: v.string(),
    meaning: v.optional(v.string()),
    hint: v.optional(v.string()),
    details: v.optional(v.record(v.string(), v.unknown())),
  }),
)

/** Fallback codes for statuses that the HTTP server sends without a Fault code. */
const codesByStatus: Readonly<Record<number, FaultCode>> = { 413: 'bytes/too-large', 429: 'net/limited' }

/** An error that an edge has sent. Its message begins with the name of the edge. */
export class SentFault extends Fault {
  /** The message without that name. */
  readonly sentMessage: string
  readonly status: number

  constructor(
    code: FaultCode,
    edge: string,
    what: string,
    status: number,
    texts: ConstructorParameters<typeof Fault>[2],
  ) {
    super(code, `${edge}: ${what}`, texts)
    this.sentMessage = what
    this.status = status
  }
}

/** The edge lacks the route. */
export class UnknownRouteFault extends SentFault {}

/** Throws the Fault that the edge sent, or `edge/failed`. `edge` names the edge in messages. */
export function readResponse<R extends JsonRoute>(
  route: R,
  edge: string,
  status: number,
  text: string,
): ResponseOf<R> {
  if (status === 200)
    return parseJson(
      route.response,
      text,
      'edge/failed',
      `the response of ${edge} to ${route.path}`,
    ) as ResponseOf<R>
  const sent = v.safeParse(problem, text)
  const {
    code = '',
    what = `status ${status} for ${route.path}`,
    meaning,
    hint,
    details,
  } = sent.success ? sent.output : {}
  if (code === 'http/404' || code === 'http/405')
    throw new UnknownRouteFault(
      'edge/failed',
      edge,
      `${route.method} ${route.path} is unknown there`,
      status,
      {
        hint: `Upgrade ${edge} to the release of this program.`,
      },
    )
  const ownCode = codeOf(status, code)
  throw new SentFault(ownCode, edge, printableText(what), status, {
    meaning: ownCode === code && meaning ? printableText(meaning) : undefined,
    hint: hint && printableText(hint),
    details,
  })
}

/** Returns what went wrong according to the body of an error, if an edge has sent it. */
export function reasonIn(text: string): string | undefined {
  const sent = v.safeParse(problem, text)
  return sent.success ? printableText(sent.output.what) : undefined
}

function codeOf(status: number, sent: string): FaultCode {
  return Object.hasOwn(faultCodes, sent) ? (sent as FaultCode) : (codesByStatus[status] ?? 'edge/failed')
}

/** Whether the error lies with this edge, so that another edge may succeed with the same request. */
export function isEdgeFailure(error: unknown): error is Fault {
  return isFault(error, 'net/unreachable') || isFault(error, 'edge/failed')
}
