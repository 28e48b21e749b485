// Parser for Cache-Control in requests and responses (RFC 9111 §5.2).
//
// Names are case-insensitive and arguments may be tokens or strings. A directive with an unreadable argument still
// counts with an invalid argument, so an error can only shorten the freshness of a response (§4.2.1).

import { memoized } from '../semantics/memoized.ts'

/** Lower-case names; undefined for a directive without argument. */
export type Directives = ReadonlyMap<string, string | undefined>

/** Upper limit of `max-age` (§1.2.2): 68 years. */
const secondsMax = 2 ** 31

const element =
  /[ \t]*([!#$%&'*+.^_`|~0-9A-Za-z-]+)(?:=(?:([!#$%&'*+.^_`|~0-9A-Za-z-]+)|"((?:[^"\\]|\\.)*)"))?[ \t]*(?=,|$)/y
const leadingName = /[ \t]*([!#$%&'*+.^_`|~0-9A-Za-z-]*)/y
/** Up to the next comma outside quotes. */
const rest = /(?:[^",]|"(?:[^"\\]|\\.)*"?)*/y

/**
 * If a directive is repeated, the first one counts (§4.2.1), but one without argument wins: `no-cache` is stricter
 * than `no-cache="a"`. Never throws.
 */
export function parseDirectives(lines: readonly string[]): Directives {
  if (lines.length === 0) return none
  return parseList(lines.length === 1 ? lines[0]! : lines.join(','))
}

const none: Directives = new Map()

const parseList = memoized((text): Directives => {
  const directives = new Map<string, string | undefined>()
  for (let at = 0; at <= text.length; at++) {
    element.lastIndex = at
    const whole = element.exec(text)
    if (whole) {
      at = element.lastIndex
      add(directives, whole[1]!, whole[2] ?? whole[3]?.replace(/\\(.)/gs, '$1'))
      continue
    }
    leadingName.lastIndex = at
    const name = leadingName.exec(text)![1]!
    if (name !== '') add(directives, name, '')
    rest.lastIndex = leadingName.lastIndex
    rest.exec(text)
    at = rest.lastIndex
  }
  return directives
})

function add(directives: Map<string, string | undefined>, name: string, argument: string | undefined): void {
  const key = name.toLowerCase()
  if (!directives.has(key) || argument === undefined) directives.set(key, argument)
}

/** delta-seconds (§1.2.2); undefined for anything else. */
export function deltaSeconds(text: string | undefined): number | undefined {
  if (text === undefined || !/^\d+$/.test(text)) return undefined
  return Math.min(Number(text), secondsMax)
}

/** Seconds of a directive: undefined if absent, 0 if present and invalid (§4.2.1). */
export function secondsOf(directives: Directives, name: string): number | undefined {
  return directives.has(name) ? (deltaSeconds(directives.get(name)) ?? 0) : undefined
}
