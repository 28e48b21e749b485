// The text of `inxt logs --requests`. Visitors choose much of it, so all of it is made printable.

import { sizeText } from '../../../base/bytes.ts'
import { counted } from '../../../base/text/counted.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { PastRequests } from '../../../client/request-log/read-requests.ts'
import type { LoggedRequest } from '../../../services/request-log/api.ts'

const topShown = 5

/** Details follow the columns as `name=value`, quoted as in logfmt. */
export function requestText(line: LoggedRequest): string {
  const { client, status, cache, ms, bytes, method, url } = line
  const { count, country, rule, origin, originMs, edgesMs, id, reason, referrer, agent } = line
  const totalMs = line.totalMs === ms ? undefined : line.totalMs
  const size = bytes === null ? '-' : sizeText(bytes)
  const columns = [
    client.padEnd(18),
    status,
    cache.padEnd(11),
    `${ms.toFixed(1)} ms`.padStart(9),
    size.padStart(8),
  ]
  const details = Object.entries({
    count,
    country,
    rule,
    origin,
    originMs,
    edgesMs,
    totalMs,
    id,
    reason,
    referrer,
    agent,
  })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${/[\s"=]/.test(`${value}`) ? JSON.stringify(value) : value}`)
  return printableText([...columns, `${method} ${url}`, ...details].join('  '))
}

/** `flags` select the network in the suggested commands. */
export function summaryLines({ total, isSampled, requests, top }: PastRequests, flags: string): string[] {
  const isPartial = requests.reduce((sum, { count = 1 }) => sum + count, 0) < total
  const more = isPartial ? ' Only the newest are listed; --limit and --until show others.' : ''
  const lists = { clients: top.clients, 'user agents': top.agents, paths: top.paths }
  return [
    '',
    `${isSampled ? 'About ' : ''}${counted(total, 'request')}.${more}`,
    ...Object.entries(lists).flatMap(([title, entries]) => [
      '',
      `Top ${title}`,
      ...entries
        .slice(0, topShown)
        .flatMap(({ count, value, country, command }) => [
          `${`${count}`.padStart(10)}  ${value || '(none)'}${country ? ` (${country})` : ''}`,
          ...(command ? [`${' '.repeat(14)}${command} ${flags}`.trimEnd()] : []),
        ]),
    ]),
  ].map(printableText)
}
