// The name servers to enter at a registrar.

import { registrationHints } from '../../../services/domains/api/registered-hosts.ts'
import { secondServerHint } from '../../../services/health/api/second-server-hint.ts'
import { Copyable } from '../controls/fields.tsx'
import { Table } from '../controls/layout.tsx'
import type { ListedDomain } from './domain-state.tsx'

type Servers = Readonly<ListedDomain['servers']>

interface NameServerProps {
  readonly domain: string
  readonly servers: readonly { readonly host: string; readonly addresses: readonly string[] }[]
}

export const needsGlue = ({ domain, servers }: NameServerProps): boolean =>
  servers.some(({ host }) => host.endsWith(`.${domain}`))

const hostsText = (servers: Servers): string => servers.map(({ host }) => host).join(' ')

export const hasSameServers = (a: ListedDomain, b: ListedDomain): boolean =>
  hostsText(a.servers) === hostsText(b.servers)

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

/** Shows the glue of the domain that contains the name servers of the others. */
export function SharedGlue({ domains }: { readonly domains: readonly ListedDomain[] }) {
  const holder = domains
    .filter(one => needsGlue(one) && domains.some(other => other !== one && hasSameServers(one, other)))
    .sort((a, b) => a.domain.length - b.domain.length)[0]
  if (holder === undefined) return null
  return (
    <div class="stack">
      <p class="notice info">
        The name servers lie within {holder.domain}, so its registrar needs their addresses (glue) too. All
        domains depend on them. Update them when a server changes.
      </p>
      <NameServers {...holder} />
    </div>
  )
}

/** `all` are the domains that the names are shown for, if there are several. */
export function NameServers(props: NameServerProps & { readonly all?: readonly NameServerProps[] }) {
  const { servers } = props
  const [registration] = registrationHints(props.all ?? [props])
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
      {registration && <small>{registration}</small>}
      {hint && <small>{hint}</small>}
    </div>
  )
}
