// Tells the user of `inxt resolver install` where the service is, and what to enter in the router.

import { type ListenAddress, listenAddressText } from '../../../base/io/listen.ts'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import type { ResolverSettings } from '../../../local-resolver/resolver-settings.ts'
import { type Terminal, warnOn } from '../../terminal.ts'
import { checkFirewallPorts } from '../edge/check-firewall.ts'
import type { Draft } from './configuration-draft.ts'
import { type HomeNetwork, listensAt } from './home-network.ts'
import { servicePaths } from './installed-paths.ts'
import { listWarnings } from './list-text.ts'
import { resolverUnit } from './systemd-unit.ts'

interface InstalledService {
  readonly draft: Draft
  readonly home: HomeNetwork | undefined
  readonly page: ListenAddress | undefined
  /** The password that this run has set. */
  readonly password: { readonly text: string; readonly isGenerated: boolean } | undefined
  readonly status: ResolverStatus | undefined
}

export function printService(terminal: Terminal, installed: InstalledService): void {
  const { draft, home, page, password, status } = installed
  const row = (name: string, text: string): void =>
    terminal.line(`  ${terminal.paint('dim', name.padEnd(10))}${text}`)
  terminal.line()
  if (page !== undefined) {
    const address = page.address === '0.0.0.0' ? (home?.ipv4 ?? '127.0.0.1') : page.address
    row('page', `http://${listenAddressText({ address, port: page.port })}/`)
  }
  if (password?.isGenerated) row('password', `${password.text} (shown only now)`)
  else if (password !== undefined) row('password', 'the one that you chose')
  else if (draft.settings.passwordHash !== '')
    row('password', 'unchanged; `sudo inxt resolver password` sets a new one')
  row('settings', servicePaths.configuration)
  const added = Object.keys(draft.added).join(', ')
  if (draft.source !== undefined && draft.source !== servicePaths.configuration)
    row('', `copied from ${draft.source}`)
  if (draft.source !== undefined && added !== '') row('', `added: ${added}`)
  terminal.line()
  if (page !== undefined && status === undefined)
    warnOn(terminal, `the page does not answer. \`journalctl -u ${resolverUnit}\` shows the log.`)
  for (const warning of listWarnings(status?.lists ?? [])) warnOn(terminal, warning)
}

export async function printRouterSettings(
  terminal: Terminal,
  home: HomeNetwork,
  settings: ResolverSettings,
  page: ListenAddress | undefined,
): Promise<void> {
  const ipv6 = home.ipv6 !== undefined && listensAt(settings, home.ipv6) ? home.ipv6 : undefined
  terminal.line('  In the settings of your router:')
  terminal.line(`  1. Reserve ${home.ipv4} for this machine, which needs a fixed address.`)
  terminal.line(`  2. Enter ${terminal.paint('bold', home.ipv4)} as the only DNS server that DHCP announces.`)
  if (ipv6 !== undefined)
    terminal.line(`  3. Enter ${terminal.paint('bold', ipv6)} as the DNS server for IPv6.`)
  terminal.line('  Devices use the resolver when they next connect.')
  terminal.line()
  const ports = ['53/udp', '53/tcp', ...(page === undefined ? [] : [`${page.port}/tcp`])]
  const place = { owner: 'the resolver', device: home.device, hasIpv6: ipv6 !== undefined }
  for (const { state, what, hint } of await checkFirewallPorts(ports, place))
    if (state !== 'ok') warnOn(terminal, `${what}. ${hint}`)
}
