// Chooses how names are resolved in the present network, and says so in one sentence.
//
// A route that can be validated is preferred, and of these the one that shows the names to the fewest others.
// Validation ends only where the user has allowed that, because whoever controls a network can imitate any fault.

import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { silence } from './query-forwarders.ts'
import type { Resolution } from './recursor.ts'

/** `unsigned`: a resolver answers without DNSSEC. `redirected`: a resolver answers in place of the root servers. */
export type Reach = 'works' | 'unsigned' | 'redirected' | 'silent'

export interface Findings {
  /** Reachability of the user's forwarders, or of the root servers if there are none. */
  readonly first: Reach
  readonly fallback?: Reach | undefined
  readonly router?: Reach | undefined
  /** Possible hosts of the captive portal, if the network has one. */
  readonly portalHosts?: readonly string[] | undefined
}

export const routerUses = ['validated', 'always', 'never'] as const
export type RouterUse = (typeof routerUses)[number]

export interface RouteChoices {
  /** A problem is a predicate, such as "refuses the connection". */
  readonly forwarders: readonly { readonly label: string; readonly problem?: string | undefined }[]
  readonly fallbacks: readonly string[]
  /** The network's DNS servers. */
  readonly routers: readonly string[]
  readonly routerUse: RouterUse
  readonly isConnected: boolean
  /** False if the user has switched validation off for all names. */
  readonly isValidating: boolean
}

export interface Route {
  /** With `none`, the first choice is still tried. */
  readonly kind: 'recursion' | 'forwarder' | 'fallback' | 'router' | 'unvalidated' | 'none'
  readonly text: string
  /** Why no route works, as a clause. */
  readonly problem?: string
  /** `inxt resolver login` would help. */
  readonly offersLogIn?: boolean
}

export const withoutDnssec = 'does not forward DNSSEC records'

export function chooseRoute(findings: Findings, choices: RouteChoices): Route {
  const { first, fallback, router, portalHosts } = findings
  const forwarders = choices.forwarders.map(({ label }) => label).join(', ')
  const fallbacks = choices.fallbacks.join(', ')
  const routers = choices.routers.join(', ')
  const validated = choices.isValidating ? 'and validated by DNSSEC.' : 'without DNSSEC validation.'
  if (first === 'works') {
    return forwarders === ''
      ? { kind: 'recursion', text: `Names are resolved from the root servers ${validated}` }
      : { kind: 'forwarder', text: `Names are resolved by ${forwarders} ${validated}` }
  }
  const failures = choices.forwarders.map(
    ({ label, problem = first === 'silent' ? silence : withoutDnssec }) => `${label} ${problem}`,
  )
  const cause =
    forwarders === ''
      ? `this network ${first === 'silent' ? 'blocks' : 'redirects'} DNS queries to other servers`
      : `the forwarder ${failures.join(', and ')}`
  // A forwarder may fail for a reason of its own, which a log-in would not remove.
  const portalCause = `${forwarders === '' ? '' : `${cause}, and `}this network has a log-in page`
  const since = `Since ${portalHosts === undefined ? cause : portalCause}, names are resolved by`
  if (fallback === 'works') return { kind: 'fallback', text: `${since} ${fallbacks} ${validated}` }
  // A user who sets a forwarder does not want the network to see the names.
  const routerUse = forwarders === '' || choices.routerUse === 'always' ? choices.routerUse : 'never'
  if (router === 'works' && routerUse !== 'never')
    return { kind: 'router', text: `${since} its server ${routers} ${validated}` }
  if (router === 'unsigned' && routerUse === 'always')
    return {
      kind: 'unvalidated',
      text: `${since} its server ${routers}, which has no DNSSEC: nothing is validated.`,
    }
  if (portalHosts !== undefined) {
    const page = `http://${portalHosts[0] ?? portalCheck.host}/`
    return stopped(`${portalCause}: open ${page}, or run \`inxt resolver login\``, true)
  }
  if (first === 'silent' && !choices.isConnected) return stopped('this machine has no network connection')
  if (forwarders !== '') {
    const advice =
      first === 'silent'
        ? ''
        : ': choose another one, or set `negativeTrustAnchor: .` in resolver.yaml to switch validation off'
    return stopped(`${cause}${advice}`, router !== 'silent')
  }
  if (router === 'unsigned') {
    const advice = 'set `fallback` or `router: always` in resolver.yaml, or run `inxt resolver login`'
    return stopped(`${cause}, and its server ${routers} has no DNSSEC: ${advice}`, true)
  }
  if (router === 'works') return stopped(`${cause}, and --router never forbids its own server`, true)
  return stopped('no root server answers, and no DNS server of this network')
}

function stopped(problem: string, offersLogIn = false): Route {
  return { kind: 'none', text: `Names cannot be looked up, because ${problem}.`, problem, offersLogIn }
}

/** File that a captive portal replaces with its login page. */
export const portalCheck = { host: 'detectportal.firefox.com', path: '/success.txt' } as const

/** Hosts that operating systems and browsers probe to detect a captive portal. */
export const portalCheckHosts: readonly string[] = [
  portalCheck.host,
  'captive.apple.com',
  'connectivitycheck.gstatic.com',
  'connectivitycheck.android.com',
  'www.msftconnecttest.com',
  'nmcheck.gnome.org',
  'networkcheck.kde.org',
  'connectivity-check.ubuntu.com',
  'neverssl.com',
]

/** A reason begins with the owner name. The root and top-level domains renew their signatures in time. */
const ofHighZone = /^[\w-]*\. /

/** Many zones forget to renew a signature, and none makes it too early. */
export function clockProblemOf({ reason }: Resolution): string | undefined {
  const isWrong =
    reason?.code === reasons.signatureNotYetValid ||
    (reason?.code === reasons.signatureExpired && ofHighZone.test(reason.text))
  return isWrong ? 'the clock of this machine seems to be wrong' : undefined
}
