// Prints what the owner of a domain enters at its registrar, or at its DNS provider.

import type { GlueChange } from '../../../client/checks/glue.ts'
import type { HostRecord } from '../../../client/domains/host-records.ts'
import type { ClaimEntry } from '../../../registry-contract/names/domain-claims.ts'
import {
  confirmationHost,
  type NameServer,
  needsGlue,
} from '../../../registry-contract/names/name-servers.ts'
import { registrationHints } from '../../../services/domains/api/registered-hosts.ts'
import { secondServerHint } from '../../../services/health/api/second-server-hint.ts'
import type { Terminal } from '../../terminal.ts'

export function printServers(
  terminal: Terminal,
  { name, token }: ClaimEntry,
  servers: readonly NameServer[],
): void {
  const [first] = servers
  const isPair = first !== undefined && !first.host.startsWith('ns1.')
  if (servers.some(server => needsGlue(name, server)) || !isPair) {
    terminal.line(`\n  Enter these name servers for ${name} at its registrar, with their addresses (glue):\n`)
    terminal.table(
      ['name server', 'addresses'],
      servers.map(({ host, addresses }) => [host, addresses.join(', ')]),
    )
    if (isPair)
      terminal.line(
        '  Only this domain needs glue, because the names lie within it. Update it when a server changes.',
      )
  } else {
    const [registration] = registrationHints([{ domain: name, servers }])
    const noGlue = registration === undefined ? '. They need no addresses (glue)' : ''
    terminal.line(`\n  Enter these name servers for ${name} at its registrar${noGlue}:\n`)
    for (const { host } of servers) terminal.line(`    ${host}`)
    if (registration !== undefined) terminal.line(`\n  ${registration}`)
  }
  const hint = secondServerHint(servers)
  if (hint !== undefined) terminal.line(`${isPair ? '\n' : ''}  ${hint}`)
  if (first?.host.split('.').includes(token))
    terminal.line(`\n  Other host names are possible if one of their labels is ${token}.`)
}

export function printServersOfMany(
  terminal: Terminal,
  domains: readonly { readonly domain: string; readonly servers: readonly NameServer[] }[],
): void {
  if (domains.length === 0) return
  const byHosts = Map.groupBy(domains, ({ servers }) => servers.map(({ host }) => host).join('  '))
  terminal.line('\n  When a domain has no problem, enter these name servers at its registrar:\n')
  if (byHosts.size === 1) terminal.line(`    ${[...byHosts.keys()][0]}`)
  else
    terminal.table(
      ['domain', 'name servers'],
      [...byHosts].flatMap(([hosts, same]) => same.map(({ domain }) => [domain, hosts])),
    )
  for (const hint of registrationHints(domains)) terminal.line(`\n  ${hint}`)
  const glue = domains.flatMap(({ domain, servers }) =>
    servers
      .filter(server => needsGlue(domain, server))
      .map(({ host, addresses }) => [domain, host, addresses.join(', ')]),
  )
  if (glue.length === 0) return
  terminal.line(
    '\n  Enter these addresses (glue) with them. Without glue, no domain that uses these names resolves:\n',
  )
  terminal.table(['registrar of', 'name server', 'addresses'], glue)
}

export function printServerWarning(terminal: Terminal, warning: string | undefined): void {
  if (warning !== undefined) terminal.line(`  ${terminal.paint('yellow', 'warning')} ${warning}`)
}

export function printSilent(terminal: Terminal, addresses: readonly string[]): void {
  if (addresses.length === 0) return
  terminal.line(
    `  ${terminal.paint('yellow', 'warning')} This machine gets no DNS answer from ${addresses.join(', ')}. ` +
      'Enter all the names anyway, because some registries compare them with those that the edges report. If an ' +
      'edge stays down and its name has glue, enter the address of another from `inxt status`. If the registry ' +
      'refuses that, run this command again once the edge is back or has left the network.',
  )
}

export function printContested(terminal: Terminal, { name, token }: ClaimEntry): void {
  terminal.line(
    `  ${terminal.paint('yellow', 'warning')} Somebody else claims ${name} too. If its registry tests name servers ` +
      `first, give the domain to another DNS provider meanwhile, with ${confirmationHost(name)} TXT "${token}".`,
  )
}

export function printHostRecords(terminal: Terminal, records: readonly HostRecord[]): void {
  terminal.line('\n  Add these records at your DNS provider. The TXT record comes first, and must stay:\n')
  terminal.table(
    ['name', 'type', 'data'],
    records.map(({ name, type, data }) => [name, type, data]),
  )
  terminal.line()
}

export function printGlueChanges(terminal: Terminal, glue: readonly GlueChange[]): void {
  for (const [domain, hosts] of Map.groupBy(glue, ({ domain }) => domain)) {
    terminal.line(`\n  Change these name servers and their addresses (glue) at the registrar of ${domain}:\n`)
    terminal.table(
      ['name server', 'now', 'change to'],
      hosts.map(({ host, present, wanted }) => [host, present.join(', ') || 'missing', wanted.join(', ')]),
    )
  }
}
