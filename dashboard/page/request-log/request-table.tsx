// Lines of the request log, live or past. The time of a line opens all that is known about it.

import { useState } from 'preact/hooks'
import { sizeText } from '../../../base/bytes.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { RequestLogLine } from '../../../client/request-log/site-logs.ts'
import { PlainDialog } from '../controls/dialog.tsx'
import { Facts, Table } from '../controls/layout.tsx'
import { clockText, countText, dayText, msText } from '../format-text.ts'
import { CountrySource } from '../usage/country-source.tsx'

const heads = ['Time', 'Status', 'Request', 'Cache:optional', 'First byte:number optional', 'Client:optional']

export function RequestTable({
  lines,
}: {
  readonly lines: readonly (RequestLogLine & { readonly key?: number })[]
}) {
  const [opened, open] = useState<RequestLogLine>()
  const today = dayText(Date.now())
  return (
    <>
      <Table class="log" heads={heads}>
        {lines.map((line, i) => {
          const { at, status, method, url, cache, ms, client, reason, rule, count = 1 } = line
          return (
            <tr key={line.key ?? i}>
              <td>
                <button type="button" class="opens" aria-haspopup="dialog" onClick={() => open(line)}>
                  {clockText(at)}
                </button>
                {dayText(at) !== today && <small>{dayText(at)}</small>}
              </td>
              <td class={status >= 500 ? 'bad' : status >= 400 ? 'warning' : 'good'}>{status}</td>
              <td class="text" title={url}>
                <span class="soft">{method}</span> {url.replace(/^https?:\/\/[^/]*/, '')}
                <small>
                  {[rule && `rule ${rule}`, reason, count > 1 && `sample of ${countText(count, 'request')}`]
                    .filter(Boolean)
                    .join(' · ')}
                </small>
              </td>
              <td class="optional">{cache}</td>
              <td class="number optional">{msText(ms)}</td>
              <td class="optional soft">{client}</td>
            </tr>
          )
        })}
      </Table>
      {opened && (
        <PlainDialog title="Request" onClose={() => open(undefined)}>
          <RequestFacts line={opened} />
        </PlainDialog>
      )}
    </>
  )
}

export function RequestFacts({ line }: { readonly line: RequestLogLine }) {
  const { at, bytes, originMs, edgesMs, totalMs } = line
  const facts = {
    Time: `${dayText(at)} ${clockText(at)}`,
    Request: `${line.method} ${line.url}`,
    Status: line.status,
    Reason: line.reason,
    Rule: line.rule,
    Client: line.client,
    Country: line.country,
    'User agent': line.agent && printableText(line.agent),
    Referrer: line.referrer,
    Edge: line.edge,
    Cache: line.cache,
    Origin: line.origin,
    'Wait for the origin': originMs && msText(originMs),
    'Between edges': edgesMs && msText(edgesMs),
    'First byte': msText(line.ms),
    'Last byte': totalMs && msText(totalMs),
    'Announced size': bytes !== null && sizeText(bytes),
    'Request id': line.id,
  }
  return (
    <>
      <Facts rows={Object.entries(facts).filter(([, value]) => value)} />
      {line.country && <CountrySource />}
    </>
  )
}
