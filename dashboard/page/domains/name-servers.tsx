// The name servers to enter at a registrar.

import { secondServerHint } from '../../../base/text/second-server-hint.ts'
import { Copyable } from '../controls/fields.tsx'
import { Table } from '../controls/layout.tsx'
import type { ListedDomain } from './domain-state.tsx'

type Servers = Readonly<ListedDomain['servers']>

interface NameServerProps {
  readonly domain: string
  readonly servers: readonly { readonly host: string; readonly addresses: readonly string[] }[]
}

const needsGlue = ({ domain, servers }: NameServerProps): boolean =>
  servers.some(({ host }) => host.endsWith(`.${domain}`))

const hostsText = (servers: Servers): string => servers.map(({ host }) => host).join(' ')

/** Returns the domains with the most common name servers, unless each of several has its own. */
export function withCommonServers(domains: readonly ListedDomain[]): readonly ListedDomain[] {
  const plain = domains.filter(one => one.servers.length > 0 && !needsGlue(one))
  const groups = new Map<string, ListedDomain[]>()
  for (const one of plain) {
    const hosts = hostsText(one.servers)
    if (!groups.has(hosts)) groups.set(hosts, [])
    groups.get(hosts)!.push(one)
  }
  const [largest = []] = [...groups.values()].sort((a, b) => b.length - a.length)
  return largest.length > 1 || domains.length === 1 ? largest : []
}

export function NameServers(props: NameServerProps) {
  const { servers } = props
  const hint = secondServerHint(servers)
  return (
    <div class="stack">
      {needsGlue(props) ? (
        <Table heads={['Name server', 'Addresses to enter with it']}>
          {servers.map(({ host, addresses }) => (
            <tr key={host}>
              <td class="hash">{host}</td>
              <td class="hash">{addresses.join(', ')}</td>
            </tr>
          ))}
        </Table>
      ) : (
        <div class="pair">
          {servers.map(({ host }) => (
            <Copyable key={host} text={host} />
          ))}
        </div>
      )}
      {hint && <small>{hint}</small>}
    </div>
  )
}
