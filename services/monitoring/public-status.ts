// What callers without the local secret see of the status in a private network: which problems an edge has, without the
// sites, hosts and files that they concern.

import type { EdgeProblem, EdgeStatus, ProblemKind, SelfTestResult } from '../../base/api/edge.ts'
import { limitOfSubject } from '../../base/limits/limit-monitor.ts'
import { withoutPaths } from '../../base/text/without-paths.ts'
import type { View } from '../access/caller-view.ts'
import { effectOf } from '../health/problems.ts'

/** The texts of these kinds contain names. */
const causes: Partial<Record<ProblemKind, string>> = {
  stale: 'no edge delivers the current version of a site',
  certificate: 'a certificate is missing, about to expire or expired',
  account: 'the certificate authority refuses the account of this edge',
  signature: 'a DNSSEC signature is about to expire or expired',
  credential: 'a key or a password expires soon or has expired',
  delegation: 'a delegation differs from the edges',
  pages: 'a site fails or is stale here, unlike at other edges',
  engine: 'a key-value store needs Valkey or Redis, and this edge has none that can load it',
  errors: 'a site answers with errors',
  application: 'a service or an update of an application has failed',
  origin: 'an origin is failing',
  record: 'the address of a record is failing',
  service: 'a service is failing',
  backup: 'the scheduled backup has failed or is overdue',
  file: 'a file that a setting names has an error',
  partner: 'a partnership has a problem, or its name server is missing at the registrar',
  webhook: 'webhook delivery failed',
}

const detailsHint = '`sudo inxt doctor` on this server shows the details.'

function cleaned<T extends Pick<SelfTestResult, 'what' | 'hint'>>(one: T): T {
  const what = withoutPaths(one.what).replace('the disk of [path]', 'the data disk')
  return { ...one, what, ...(one.hint && { hint: withoutPaths(one.hint) }) }
}

function limitCause({ subjects = [] }: EdgeProblem): string {
  return `a limit is nearly or fully used (${[...new Set(subjects.map(limitOfSubject))].join(', ')})`
}

function publicProblem(problem: EdgeProblem): EdgeProblem {
  const kind = problem.kind as ProblemKind
  const cause = kind === 'limit' ? limitCause(problem) : causes[kind]
  if (cause === undefined) return cleaned(problem)
  const hint =
    kind === 'partner' ? 'An administrator sees the details with `inxt partner list`.' : detailsHint
  return { kind, what: `${cause}: ${effectOf(kind)}`, hint, isFailing: problem.isFailing }
}

export function publicStatus({ ends: _, ...status }: EdgeStatus): EdgeStatus {
  const { problems, chain, sandbox } = status
  return {
    ...status,
    problems: problems.map(publicProblem),
    chain: { ...chain, obstacle: chain.obstacle && cleaned(chain.obstacle) },
    sandbox: sandbox && { functions: cleaned(sandbox.functions), stores: cleaned(sandbox.stores) },
  }
}

/** The texts of these kinds are about servers only. */
const serverKinds = ['clock', 'disk', 'twin', 'changes', 'split', 'edge', 'limit', 'sandbox', 'ipv6']

function withoutNames(problem: EdgeProblem): EdgeProblem {
  const { kind, isFailing } = problem
  if (kind in causes || serverKinds.includes(kind)) return problem
  return { kind, what: `${kind}: ${effectOf(kind as ProblemKind)}`, hint: detailsHint, isFailing }
}

/** Also leaves out every list of sites, hosts and versions, for callers without the key that the network requires. */
export function unauthenticatedStatus(whole: EdgeStatus): EdgeStatus {
  const { expiringNames: _, ...status } = publicStatus(whole)
  return {
    ...status,
    isWithheld: true,
    backup: undefined,
    problems: status.problems.map(withoutNames),
    refused: [],
    // Some counters are named after zones.
    counts: {},
    content: { ...status.content, holds: [] },
    domains: { ...status.domains, problems: [] },
    zones: { ...status.zones, problems: [] },
    certificates: { ...status.certificates, letters: [], problems: [] },
  }
}

/** Gives a member or key with named sites the entries of the lists that concern it. */
export function statusInView(
  whole: EdgeStatus,
  view: View,
  suffix: string,
  isOwnRoot: (root: string) => boolean,
): EdgeStatus {
  const { content, domains, zones, certificates } = whole
  const claimed = new Set(view.team.claims().map(({ name }) => name))
  const isOwnHost = ({ host }: { readonly host: string }): boolean => {
    if (host.endsWith(`.${suffix}`)) return view.sites.has(host.slice(0, -suffix.length - 1))
    // Anybody can claim a top-level domain, so only the closest claim counts.
    const names = host.split('.').map((_, i, labels) => labels.slice(i).join('.'))
    return view.domains.has(names.find(name => name === suffix || claimed.has(name)) ?? '')
  }
  return {
    ...unauthenticatedStatus(whole),
    content: { ...content, holds: content.holds.filter(isOwnRoot) },
    domains: { ...domains, problems: domains.problems.filter(({ domain }) => view.domains.has(domain)) },
    zones: { ...zones, problems: zones.problems.filter(({ site }) => view.sites.has(site)) },
    certificates: { ...certificates, letters: [], problems: certificates.problems.filter(isOwnHost) },
  }
}
