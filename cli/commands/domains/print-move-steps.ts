// Prints what remains to do for new domains: first what they have in common, then the extra steps of each.

import { counted } from '../../../base/text/counted.ts'
import type { AddedDomain } from '../../../client/domains/add-domains.ts'
import type { MoveSteps } from '../../../client/domains/import-domain.ts'
import { keyFoldersRoot } from '../../../client/domains/zone-keys.ts'
import { registrationHints } from '../../../services/domains/api/registered-hosts.ts'
import { secondServerHint } from '../../../services/health/api/second-server-hint.ts'
import type { Terminal } from '../../terminal.ts'

interface Moving extends MoveSteps {
  readonly domain: string
  readonly parent: string | undefined
}

const hostsOf = ({ servers }: MoveSteps): string => servers.map(({ host }) => host).join('  ')

export function printMoveSteps(
  terminal: Terminal,
  domains: readonly AddedDomain[],
  suffix: string,
  keys: string | undefined,
): void {
  const { line } = terminal
  const done = domains.flatMap(({ domain, parent, steps }) =>
    steps ? { ...steps, domain: domain!, parent } : [],
  )
  const moving = done.filter(({ isDelegated, parent }) => !isDelegated && parent === undefined)
  const common = commonHosts(moving)
  const check = `\`inxt domain check${domains.length === 1 ? ` ${domains[0]!.domain}` : ''}\``
  if (common !== undefined) {
    line(`\n  When ${check} finds no problem, enter these name servers at the registrar:\n`)
    line(`    ${common}`)
    for (const { domain } of done.filter(one => holdsNameServers(one, suffix)))
      line(`\n  They work only with their addresses (glue) at the registrar of ${domain}: see below.`)
  } else if (moving.length > 0) line(`\n  Change the name servers when ${check} finds no problem.`)
  for (const hint of registrationHints(moving)) line(`\n  ${hint}`)
  const hint = secondServerHint(moving[0]?.servers ?? [])
  if (hint !== undefined) line(`\n  ${hint}`)
  for (const one of done) {
    const hasOwnServers = moving.includes(one) && hostsOf(one) !== common
    const steps = earlySteps(one, suffix)
    if (hasOwnServers || holdsNameServers(one, suffix)) steps.push(serverStep(one, suffix))
    if (steps.length === 0) continue
    line(`\n  ${one.domain} ${common === undefined ? 'needs' : 'also needs'}:`)
    for (const [title, ...records] of steps) {
      line(`    ${title}`)
      for (const record of records) line(`      ${record}`)
    }
  }
  printSigningHints(terminal, done, keys)
}

/** Whether the name servers of all domains depend on the glue of this one, which its delegation may still lack. */
function holdsNameServers({ parent, glue }: Moving, suffix: string): boolean {
  return parent === undefined && glue.some(({ host }) => host.endsWith(`.${suffix}`))
}

/** Returns the name servers that most domains have, unless each has its own. */
function commonHosts(moving: readonly Moving[]): string | undefined {
  const withoutGlue = moving.filter(({ glue }) => glue.length === 0)
  const [hosts, same = []] =
    [...Map.groupBy(withoutGlue, hostsOf)].sort((a, b) => b[1].length - a[1].length)[0] ?? []
  return same.length > 1 || moving.length === 1 ? hosts : undefined
}

/** A step is a title with its records. */
function serverStep(moving: Moving, suffix: string): string[] {
  const { servers, glue } = moving
  if (glue.length === 0) return ['these name servers at the registrar', ...servers.map(({ host }) => host)]
  const hosts = servers.map(({ host, addresses }) => `${host}  ${addresses.join(', ')}`)
  const title = 'these name servers at the registrar, with their addresses (glue)'
  if (!holdsNameServers(moving, suffix)) return [title, ...hosts]
  return [title, ...hosts, 'All domains depend on these addresses. Update them when a server changes.']
}

function earlySteps(moving: Moving, suffix: string): string[][] {
  const { domain, parent, isServed, isDelegated, confirmation, certificates, signing } = moving
  const recordsOf = (type: string, texts: readonly string[]) =>
    texts.map(text => `${domain}. IN ${type} ${text}`)
  const steps: string[][] = []
  if (!isServed && !isDelegated && parent === undefined)
    steps.push([
      'at the current provider, so that the edges answer before the move',
      `${confirmation.host}. IN TXT "${confirmation.text}"`,
    ])
  // A suffix without a dot is not in the public DNS.
  if (certificates.length > 0 && suffix.includes('.'))
    steps.push([
      'at the current provider, so that HTTPS works from the first request on',
      ...new Set(certificates.map(({ record }) => record)),
      ...moving.certificateWarnings.map(text => `warning: ${text}`),
    ])
  if (signing?.hasOtherProvider)
    steps.push(['at the current provider', ...recordsOf('DNSKEY', signing.dnskey)])
  if (signing !== undefined && (signing.hasOtherProvider || signing.security === 'bogus')) {
    const place = parent ? `the current provider of ${parent}` : 'the registrar'
    steps.push([`at ${place}, alongside the existing DS record`, ...recordsOf('DS', signing.ds)])
    if (parent === undefined)
      steps.push(['or instead, if the registrar takes a key', ...recordsOf('DNSKEY', signing.parentDnskey)])
  }
  return steps
}

function printSigningHints({ line }: Terminal, done: readonly Moving[], keys: string | undefined): void {
  const signed = done.flatMap(({ signing }) => signing ?? [])
  if (signed.length === 0) return
  const local = signed.filter(({ isKeptByTeam }) => !isKeptByTeam).length
  const ofTeam = signed.length - local
  const keysOf = (count: number): string =>
    count < signed.length ? `keys of ${counted(count, 'zone')}` : 'keys'
  const advice = [
    local > 0 && `Back up the ${keysOf(local)} in ${keys ?? keyFoldersRoot()}.`,
    ofTeam > 0 && `The team keeps the ${keysOf(ofTeam)}. Back up a server before you enter a DS record.`,
  ]
  line(`\n  The edges sign ${counted(signed.length, 'zone')}. ${advice.filter(Boolean).join('\n  ')}`)
  // The edges keep the DS record of a subdomain in its parent.
  if (done.some(({ parent, signing }) => parent === undefined && signing?.security === 'island'))
    line('  To turn DNSSEC on after the move, enter the DS record that `inxt domain dns sign DOMAIN` prints.')
  if (done.some(({ parent, signing }) => parent === undefined && signing?.hasOtherProvider))
    line('  Two days after the move, remove the old DS records, and run `inxt domain dns sign --alone`.')
  if (done.some(({ parent, signing }) => parent !== undefined && signing !== undefined))
    line(
      "  A parent's NS records for the old provider can hold back the DS record of its subdomain.\n" +
        '  `inxt domain dns sign --alone` removes them. Run it two days after the move.',
    )
}
