// The definition of a health check. Records, origins and services all keep it as one line of text:
//
//   https:443/health status=200 text="all ok" timeout=5s
//
// docs/operating/health-checks.md describes the options.

import { Fault, unlessFault } from '../fault.ts'

export interface Check {
  readonly protocol: 'tcp' | 'udp' | 'http' | 'https'
  readonly port?: number | undefined
  readonly path?: string | undefined
  readonly host?: string
  /** Statuses and ranges, such as `200,300-399`. */
  readonly status?: string
  readonly text?: string
  readonly verify?: 'yes' | 'no'
  readonly timeoutS?: number
  readonly intervalS?: number
  readonly failures?: number
  readonly successes?: number
}

export const checkLengthMax = 1000
const pathLengthMax = 501
const textLengthMax = 100

const numberUpTo = (max: number, unit = '') => ({
  expected: `${unit === '' ? 'a number' : 'seconds'} from 1 to ${max}`,
  read(value: string): number | undefined {
    const number = Number(new RegExp(`^(\\d{1,4})(?:${unit})?$`).exec(value)?.[1])
    return number >= 1 && number <= max ? number : undefined
  },
})

const matching = (pattern: RegExp, expected: string) => ({
  expected,
  read: (value: string) => pattern.exec(value)?.[0].toLowerCase(),
})

const options = {
  host: { field: 'host', ...matching(/^(?=.{1,253}$)[\w-]{1,63}(\.[\w-]{1,63})*$/, 'a host name') },
  status: { field: 'status', expected: 'statuses such as 200 or 200-299,401', read: readStatuses },
  text: { field: 'text', expected: `1 to ${textLengthMax} characters, in quotes`, read: readText },
  verify: { field: 'verify', ...matching(/^(yes|no)$/, 'yes or no') },
  timeout: { field: 'timeoutS', ...numberUpTo(30, 's') },
  interval: { field: 'intervalS', ...numberUpTo(3600, 's') },
  failures: { field: 'failures', ...numberUpTo(10) },
  successes: { field: 'successes', ...numberUpTo(10) },
} as const

export const checkOptionNames = Object.keys(options)
const httpOptions = ['host', 'status', 'text', 'verify'] as const

export const isHttp = ({ protocol }: Check): boolean => protocol === 'http' || protocol === 'https'

export function invalidCheck(text: string, why: string): Fault {
  return new Fault('input/invalid', `the check ${JSON.stringify(text.slice(0, 80))} ${why}`, {
    hint: `Write it like tcp:5432, http:80/health or 'https:443/health status=200 text="all ok" timeout=5s'.`,
  })
}

/** Fault input/invalid names the part that is wrong. */
export function parseCheck(text: string): Check {
  if (text.length > checkLengthMax) throw invalidCheck(text, `has more than ${checkLengthMax} characters`)
  const [head = '', rest = ''] = text.trim().split(/ +(.*)/s)
  const [, protocol, port, path] =
    /^(tcp|udp|https?)(?::(?!$|\/\/[^/]*\.)(\d{1,5})?(\/[!-~]*)?)?$/.exec(head) ?? []
  if (protocol === undefined)
    throw invalidCheck(text, 'must begin with tcp:PORT, udp:PORT, http:PORT/PATH or https:PORT/PATH')
  if (port !== undefined && (Number(port) < 1 || Number(port) > 65_535))
    throw invalidCheck(text, 'must have a port from 1 to 65535')
  if (path !== undefined && path.length > pathLengthMax) throw invalidCheck(text, 'has too long a path')
  const check = {
    protocol,
    ...(port !== undefined && { port: Number(port) }),
    ...(path !== undefined && { path }),
    ...readOptions(text, rest),
  } as Check
  const needsHttp = path === undefined ? httpOptions.find(name => name in check) : 'a path'
  if (needsHttp !== undefined && !isHttp(check))
    throw invalidCheck(text, `cannot have ${needsHttp}, because it is not http or https`)
  if (checkText(check).length > checkLengthMax) throw invalidCheck(text, 'is too long')
  return check
}

/** Returns undefined for an invalid text. */
export function readCheck(text: string): Check | undefined {
  return unlessFault(() => parseCheck(text))
}

/** Returns the one spelling of a check. It is ASCII, and has spaces only before options. */
export function checkText(check: Check): string {
  const place = `${check.port ?? ''}${check.path ?? ''}`
  const words = Object.entries(options).flatMap(([name, { field }]) => {
    const value = check[field]
    if (value === undefined) return []
    return `${name}=${name === 'text' ? encodeURIComponent(value) : value}${field.endsWith('S') ? 's' : ''}`
  })
  return [place === '' ? check.protocol : `${check.protocol}:${place}`, ...words].join(' ')
}

export function hasStatus(statuses: string, status: number): boolean {
  return spansOf(statuses).some(([from, to = from]) => from! <= status && status <= to!)
}

const spansOf = (statuses: string): number[][] => statuses.split(',').map(span => span.split('-').map(Number))

function readOptions(text: string, words: string): Record<string, string | number> {
  const found: Record<string, string | number> = {}
  for (const word of words.match(/(?:[^ "]+|"[^"]*"?)+/g) ?? []) {
    const [name = '', value = ''] = word.split(/=(.*)/s)
    if (!Object.hasOwn(options, name))
      throw invalidCheck(
        text,
        `has the unknown option ${JSON.stringify(name.slice(0, 20))}; use ${checkOptionNames.join(', ')}`,
      )
    const { field, expected, read } = options[name as keyof typeof options]
    if (field in found) throw invalidCheck(text, `has ${name} twice`)
    const result = read(value)
    if (result === undefined) throw invalidCheck(text, `has a wrong ${name}: it must be ${expected}`)
    found[field] = result
  }
  return found
}

function readStatuses(value: string): string | undefined {
  if (!/^[2-5]\d\d(-[2-5]\d\d)?(,[2-5]\d\d(-[2-5]\d\d)?){0,9}$/.test(value)) return undefined
  return spansOf(value).every(([from, to = from]) => from! <= to!) ? value : undefined
}

/** Text in quotes is literal, and any other is percent-encoded. */
function readText(value: string): string | undefined {
  try {
    const text = /^"([^"]*)"$/.exec(value)?.[1] ?? (value.includes('"') ? '' : decodeURIComponent(value))
    return text !== '' && text.length <= textLengthMax && text.isWellFormed() ? text : undefined
  } catch {
    return undefined
  }
}
