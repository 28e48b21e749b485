// Makes the servers of the origins of a version targets of services/health/.

import { hash } from 'node:crypto'
import { checkText } from '../../base/health-checks/check-definition.ts'
import { type CheckResult, notChecked } from '../../base/health-checks/check-results.ts'
import type { Clock } from '../../base/io/clock.ts'
import type { Notes } from '../../base/io/threads/notes.ts'
import {
  checkOrigin,
  defaultOriginCheck,
  type OriginCheck,
  visitFields,
} from '../../edge/proxy/check-origin.ts'
import type { Origin } from '../../edge/proxy/origin-messages.ts'
import { openServer, type ServerSources } from '../../edge/proxy/origin-server.ts'
import { ServerState } from '../../edge/proxy/server-states.ts'
import type { OriginSettings } from '../../edge/sites/proxy-settings.ts'
import { applicationIn, type Redirect, tunnelIn } from '../../edge/sites/redirects.ts'
import type { SiteRules } from '../../edge/sites/rule-files.ts'
import { startPageOf } from '../../edge/sites/start-page.ts'
import type { Target } from './target.ts'

export interface CheckedSite {
  readonly label: string
  readonly tenure: string
  readonly clock: Clock
  /** Whether origins without a health path are checked. */
  readonly hasDefaultCheck: boolean
  /** Whether this edge checks the servers among which it chooses, even without visitors. */
  readonly checksOwnChoice: boolean
  readonly observers: () => readonly string[]
  /** Returns the hosts of the site, the most likely first. */
  readonly hosts: () => readonly string[]
  /** Returns the notes in which this edge keeps the state of an origin's servers. */
  readonly notesOf: (settings: OriginSettings) => Notes
  readonly servers: Omit<ServerSources, 'open'> & {
    readonly open: (...given: Parameters<ServerSources['open']>) => Origin & { close(): Promise<void> }
  }
}

interface CheckedServer {
  readonly url: string
  readonly settings: OriginSettings | undefined
  readonly check: OriginCheck
}

const defaultIntervalS = 15
const retryS = 3
/** A failing check tries this many hosts of the site. */
const triedHostsMax = 3

export function originTargets({ redirects, proxy }: SiteRules, site: CheckedSite): Target[] {
  return redirects.origins.flatMap(origin => {
    const settings = proxy?.origins.get(origin)
    if (settings?.check === 'none' || (settings?.health === undefined && !site.hasDefaultCheck)) return []
    const check =
      settings?.health ?? defaultCheckOf(redirects.rules.filter(rule => rule.proxiedTo === origin))
    const urls = [origin, ...(settings?.fallbacks ?? [])]
    // Applications have checks of their own.
    const isChecked = (url: string): boolean => settings?.health !== undefined || !applicationIn(url)
    return urls.flatMap((url, i) => {
      if (!isChecked(url)) return []
      const state = settings && new ServerState(site.notesOf(settings), i)
      const target = targetOf(origin, { url, settings, check }, site, state)
      return { ...target, hasUncheckedSpare: !urls.every(isChecked) }
    })
  })
}

function defaultCheckOf(rules: readonly Redirect[]): OriginCheck {
  const [path] = rules.flatMap(rule => startPageOf(rule) ?? []).sort((a, b) => a.length - b.length)
  const isWholeSite = path === '/' && rules.some(rule => rule.keepsPath && rule.pattern.before.length === 0)
  const reachesRoot = rules.some(({ to: [first] }) => /^(\/[^/]*)?$/.test(first?.text ?? ''))
  const isForeign = path === undefined && !reachesRoot
  return { ...defaultOriginCheck, path: path ?? '/', isUnvisited: !isWholeSite, isForeign }
}

function shownUrl(url: string): string {
  const tunnel = tunnelIn(url)
  const application = applicationIn(url)
  return tunnel ? `tunnel:${tunnel}` : application ? `app:${application}` : url
}

function targetOf(origin: string, server: CheckedServer, site: CheckedSite, state?: ServerState): Target {
  const { url, settings, check } = server
  const { intervalS = defaultIntervalS, failures, successes } = check
  const text = check.isDefault ? `default (HEAD ${check.path})` : (settings?.check ?? pathText(check))
  const { host, tlsName, ca, http2, secretHeaders, clientCertificate, headers } = settings ?? {}
  // All edges must derive the same key.
  const way = JSON.stringify([
    host,
    tlsName,
    ca,
    http2,
    secretHeaders,
    clientCertificate,
    ...(headers ? [headers] : []),
  ])
  const hasSpares = Boolean(settings?.fallbacks.length)
  const group = `origin ${site.tenure} ${origin}`
  return {
    key: `${group} ${url} ${text} ${hash('sha256', way, 'base64url').slice(0, 12)}`,
    about: { kind: 'origin', site: site.label, name: shownUrl(origin), target: shownUrl(url), check: text },
    group,
    observers: site.observers,
    unobserved: notChecked('no edge that may reach it is online'),
    isAlwaysChecked: hasSpares && site.checksOwnChoice,
    pace: { intervalS, retryS: Math.min(intervalS, retryS), failures, successes, successesMax: 4 },
    async probe() {
      const beganAt = site.clock.now()
      const result = { ...(await probeOrigin(server, site)), usedTls: url.startsWith('https:') }
      // Visitors may send a host that the server knows.
      if (state === undefined || result.mayBeOtherHost || result.state === 'not-checked') return result
      // Requests are cheaper while there are no notes, and only the failure of a single server matters.
      if (!hasSpares && result.state === 'healthy' && state.checkedAt === 0) return result
      state.checkedAt = beganAt
      state.addResult(result.state === 'healthy', beganAt, check)
      return result
    },
  }
}

const pathText = ({ protocol, path }: OriginCheck): string => checkText({ protocol, path })

/** Each check has a new connection, because a server that hangs may still answer on an old one. */
async function probeOrigin({ url, settings, check }: CheckedServer, site: CheckedSite): Promise<CheckResult> {
  const { label, servers, clock } = site
  await using stack = new AsyncDisposableStack()
  const sources: ServerSources = {
    ...servers,
    open: (...given) => stack.adopt(servers.open(...given), client => client.close()),
  }
  const refusal = servers.refuses(url)
  if (refusal !== undefined) return notChecked(refusal)
  const open = (address: string): Origin =>
    settings ? openServer(address, settings, label, sources) : sources.open(address, label)
  const passesHost = settings ? settings.host === 'visitor' : tunnelIn(url) !== undefined
  const serverNames = [new URL(url).hostname, settings?.host]
  const openSecure = ({ hostname, port }: URL): Origin | undefined => {
    const address = `https://${serverNames[0]}${port && `:${port}`}`
    const isOwn = url.startsWith('http:') && serverNames.includes(hostname)
    if (!isOwn || servers.refuses(address) !== undefined) return undefined
    if (settings === undefined) return open(address)
    return openServer(address, { ...settings, tlsName: hostname }, label, sources)
  }
  const ownHosts = check.host === undefined ? site.hosts() : [check.host]
  const tried = new Set(
    passesHost ? [...ownHosts.slice(0, triedHostsMax - 1), ownHosts.at(-1)!] : [ownHosts[0]!],
  )
  let first: CheckResult | undefined
  for (const host of tried) {
    const visit = { fields: visitFields(host, passesHost), ownHosts, openSecure }
    const result = await checkOrigin(open(url), check, visit, clock.after)
    if (first !== undefined && result.state === 'healthy')
      return { ...result, reason: `it passes only for ${host}: ${first.reason}` }
    if (!result.mayBeOtherHost) return result
    first ??= result
  }
  return first!
}
