// Names the program that has a port of the edge, and says how both can share the server.

import type { Fault } from '../../base/fault.ts'
import { type CheckResult, failed } from '../../client/checks/check-result.ts'
import type { Settings } from '../../config/all-settings.ts'
import { originAddress } from '../../config/web-server.ts'
import { findHolders } from '../commands/resolver/port-holders.ts'

const resolvedHint =
  'For systemd-resolved, set DNSStubListener=no in ' +
  '/etc/systemd/resolved.conf, link /etc/resolv.conf to /run/systemd/resolve/resolv.conf, and restart it.'
const page = 'docs/operating/web-servers.md'

const loopbackHints: Readonly<Record<string, string>> = {
  caddy: `add \`default_bind ${originAddress}\` to the global options of the Caddyfile`,
  apache2: `write \`Listen ${originAddress}:80\` and \`Listen ${originAddress}:443\` in /etc/apache2/ports.conf`,
  httpd: `write \`Listen ${originAddress}:80\` and \`Listen ${originAddress}:443\` in its configuration`,
  'docker-proxy': `publish the ports of the container as ${originAddress}:80:80 and ${originAddress}:443:443`,
}

/** `fault` is the failure to listen. */
export async function explainTakenPort(fault: Fault, settings: Settings): Promise<CheckResult> {
  const { address, port, syscall } = fault.cause as { address: string; port: number; syscall: string }
  // Without ss, or without root, the program has no name.
  const [holder] = await findHolders(port, [syscall === 'bind' ? 'udp' : 'tcp'], [address]).catch(() => [])
  const what = `port ${port} of ${address} is in use by ${holder?.name ?? 'another program'}`
  if (port === 80 || port === 443) return failed('ports', what, sharingHint(holder?.program ?? '', settings))
  const stop = holder?.hint ?? 'Stop what `sudo ss -lnptu` shows.'
  const isResolved = port === 53 && (!holder?.program || holder.program === 'systemd-resolve')
  return failed(
    'ports',
    what,
    `${stop} Or bind it to another address. ${isResolved ? resolvedHint : ''}`.trim(),
  )
}

export function behindCommand(server: string, settings: Settings): string {
  return `sudo inxt edge behind ${server} --domain ${settings['edge.suffix']} > behind.sh && sudo sh behind.sh`
}

function sharingHint(program: string, settings: Settings): string {
  const behind = ['nginx', 'caddy'].includes(program)
    ? [
        ...(program === 'nginx' ? ['  sudo apt install libnginx-mod-stream'] : []),
        `  ${behindCommand(program, settings)}`,
        `  Then repeat the set-up with --behind ${program}.`,
      ]
    : [
        '  Forward ports 80 and 443 to other ports of the edge, and set http.publicPort and http.publicTlsPort.',
      ]
  const inFront =
    program === 'nginx'
      ? ['  sudo inxt edge in-front-of nginx > in-front.sh', '  sudo sh in-front.sh SET-UP COMMAND']
      : [
          `  First ${loopbackHints[program] ?? `bind the program to ${originAddress}`}, and restart it.`,
          '  Then repeat the set-up with --in-front, and run this for each of its domains:',
          `  sudo inxt proxy SITE https://${originAddress} --tls-name DOMAIN --check none`,
          '  sudo inxt domain claim DOMAIN SITE',
        ]
  return [
    `Both can share this server, in one of two ways (${page}).`,
    ...(program === '' ? ['`sudo ss -lnpt` names the program.'] : []),
    'The edge stands behind it:',
    ...behind,
    'Or the edge goes in front, and forwards its hosts to it:',
    ...inFront,
  ].join('\n')
}
