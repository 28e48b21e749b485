// One run of the soak test: found a network, and repeat work, a fault and a check until the time is over.

import assert from 'node:assert/strict'
import { seededRandom } from '../../base/random.ts'
import { actions, publishApps, publishPages } from './actions.ts'
import { applicationActions, firstApplicationActions } from './application-actions.ts'
import { breakingChanges } from './breaking-changes.ts'
import { checkedRun, type Run, type RunOptions } from './checked-run.ts'
import { damagedCopies } from './damaged-copies.ts'
import { databaseActions } from './database-actions.ts'
import { requirePassing } from './doctor.ts'
import { faults } from './faults.ts'
import { fillLimits } from './full-limits.ts'
import { HiddenContent } from './hidden-content.ts'
import { Messages } from './messages.ts'
import { Network } from './network.ts'
import { objectActions } from './object-actions.ts'
import { takeVersionsOffline } from './offline-versions.ts'
import { Origin } from './origin.ts'
import { PanelSite } from './panel-site.ts'
import { PartnerTeam } from './partner.ts'
import { ProtectedPage } from './protected-page.ts'
import { requestLogActions } from './request-log-actions.ts'
import { useText } from './resources.ts'
import { restoreActions } from './restore-actions.ts'
import { ruleActions } from './rule-actions.ts'
import { cacheFaults } from './saved-cache.ts'
import { serverEvents, threadEvents } from './server-events.ts'
import { addServer, found } from './servers.ts'
import { Soak } from './soak.ts'
import { invite, remove, teamActions } from './team-actions.ts'
import { theftEvents } from './theft.ts'
import { WatchedTargets } from './watched-targets.ts'
import { zoneActions } from './zone-actions.ts'

export interface SoakOptions extends RunOptions {
  readonly servers: number
  /** Each fault strikes once, if it can, before faults are drawn. */
  readonly triesEach?: boolean
  /** Before any fault, so many sites of one page are published, and as many changes of them. */
  readonly names?: number
  /** Number of further sites of one member, each with functions, a value and a database. */
  readonly sites?: number
  /** Whether people also restore single things from backups. */
  readonly hasRestores?: boolean
  /** Whether the run also checks rule 40, which waits for minutes. */
  readonly awaitsDeletion?: boolean
  /** Whether edges also restart with other numbers of workers. */
  readonly variesThreads?: boolean
  /** Whether servers are also stolen, and keep running after their removal. */
  readonly hasThefts?: boolean
  /** Whether members also add and remove rules. One page has a password in any case. */
  readonly changesRules?: boolean
  /** Whether origins and the targets of records also fail, and members make changes that break a site. */
  readonly breaksSites?: boolean
  /** The servers also run an application with a volume. */
  readonly hasApplication?: boolean
  /** A second team keeps copies of the domains. */
  readonly hasPartner?: boolean
  /** The servers have 512 MiB of memory and a disk of 2 GiB. At the end, the team fills their limits. */
  readonly isSmall?: boolean
}

interface OptionalParts {
  readonly targets: WatchedTargets | undefined
  readonly panel: PanelSite | undefined
  readonly partner: PartnerTeam | undefined
}

const namesAtOnce = 20
const firstActions = [
  'publish a new site',
  'publish a new site',
  'connect a domain',
  'put an origin behind the edges',
  'publish from the dashboard',
  'change a secret',
  'write a row',
  'change an eviction policy',
  'move the home edge',
  'change an object',
  'change a record',
  'remove an implied record',
  'add a zone',
  'release a zone',
  'add a reverse zone',
  'change a zone',
  'use the keys of a zone',
  'undo a release',
  'add a zone',
  'add a subdomain',
  'count queries',
  'make a key',
]

/** Returns a summary. Rejects with the first violation, the seed, and the folder of the edges' logs. */
export function runSoak(options: SoakOptions): Promise<string> {
  return checkedRun(options, run => soakIn(run, options))
}

async function soakIn({ stack, logs, log: writeLog, report }: Run, options: SoakOptions): Promise<string> {
  const { servers, seed, only = /./, hasApplication = false, isSmall } = options
  const partner = options.hasPartner ? new PartnerTeam() : undefined
  const network = await Network.open(servers + (partner ? 1 : 0), hasApplication, logs, stack, isSmall)
  network.hasPartner = partner !== undefined
  const targets = options.breaksSites ? new WatchedTargets(stack) : undefined
  const panel = options.breaksSites ? new PanelSite(stack) : undefined
  const soak = new Soak({
    network,
    origin: await Origin.open(network.bed.hub, stack),
    messages: await Messages.open(network.bed.hub, stack, writeLog),
    random: seededRandom(seed),
    actions: {
      ...actions,
      ...teamActions,
      ...zoneActions,
      ...objectActions,
      ...requestLogActions,
      ...databaseActions,
      ...(options.hasRestores && restoreActions),
      ...(options.changesRules && ruleActions()),
      ...(targets && breakingChanges(targets)),
      ...(hasApplication && applicationActions),
      ...panel?.actions,
      ...partner?.actions,
    },
    faults: Object.fromEntries(
      Object.entries({
        ...faults,
        ...cacheFaults,
        ...damagedCopies,
        ...serverEvents,
        ...(options.variesThreads && threadEvents),
        ...(options.hasThefts && theftEvents),
        ...targets?.faults,
        ...partner?.faults,
      }).filter(([name]) => only.test(name)),
    ),
    writeLog,
    report,
  })
  const page = new ProtectedPage(soak)
  const hidden = new HiddenContent(soak)
  const over = new AbortController()
  stack.defer(() => over.abort())
  await Promise.race([
    soak.reader.run(seededRandom(seed), over.signal),
    soak.endedKeys.run(over.signal),
    page.watch(over.signal),
    hidden.watch(over.signal),
    ...(panel ? [panel.watch(soak, over.signal)] : []),
    live(soak, page, hidden, { targets, panel, partner }, options),
  ])
  return [summary(soak, page), hidden.summary, ...(panel ? [panel.summary] : [])].join('\n')
}

async function live(
  soak: Soak,
  page: ProtectedPage,
  hidden: HiddenContent,
  { targets, panel, partner }: OptionalParts,
  { servers, spanMs, names = 0, sites = 0, hasRestores, awaitsDeletion, triesEach, isSmall }: SoakOptions,
): Promise<void> {
  await found(soak)
  await soak.insist(() =>
    soak.on(soak.network.sequencer, `network notify set --webhook ${soak.messages.url}`),
  )
  while (soak.network.edges.length < servers) await addServer(soak)
  await soak.check('all')
  // As in the guide. Its visit also orders the certificate of the suffix, which no visitor of a site asks for.
  await requirePassing(soak)
  await invite(soak, { role: 'administrator', sites: 'all' })
  for (const name of [...firstActions, ...(soak.network.hasHosting ? firstApplicationActions : [])]) {
    await soak.act(name)
    assert.ok(soak.counts.has(name), `The action "${name}" was impossible, so its rules would go unchecked.`)
  }
  await page.protect()
  // The creator of all sites, domains, keys and rules leaves first.
  await invite(soak, { role: 'administrator', sites: 'all' })
  await remove(soak, soak.team.members[0]!, soak.team.members[1]!)
  await hidden.publish()
  const requireOfflineVersions = awaitsDeletion ? await takeVersionsOffline(soak) : undefined
  for (const name of ['invite', 'make a key', 'preview']) await soak.act(name)
  await soak.check('some')
  for (const name of ['change a role', 'revoke a key', 'add a rule', 'add a rule', 'remove a rule'])
    await soak.act(name)
  await publishApps(soak, sites)
  for (const name of hasRestores ? Object.keys(restoreActions) : []) await soak.act(name)
  await targets?.start(soak)
  for (const name of targets ? Object.keys(breakingChanges(targets)) : []) await soak.act(name)
  await panel?.start(soak)
  await requireOfflineVersions?.()
  await partner?.start(soak)
  await soak.check('all')
  for (let left = names; left > 0; left -= namesAtOnce) {
    await publishPages(soak, Math.min(left, namesAtOnce), Math.min(left, namesAtOnce))
    await soak.check('some')
    soak.log(`${soak.team.sites.length} sites; at most ${useText(soak.resources.peak)}`)
  }
  for (const name of triesEach ? soak.faultNames : []) await round(soak, name)
  for (const endsAt = performance.now() + spanMs; performance.now() < endsAt;) await round(soak)
  await soak.check('all')
  await soak.act('look up an error page')
  await soak.act('count queries')
  await page.requireOpening()
  if (isSmall) await fillLimits(soak)
}

async function round(soak: Soak, ...faultNames: string[]): Promise<void> {
  await soak.work()
  await soak.strike(...faultNames)
  await soak.check('some')
  await requirePassing(soak)
}

function summary({ counts, reader, endedKeys, team, resources }: Soak, page: ProtectedPage): string {
  const steps = [...counts].sort().map(([name, count]) => `${name}: ${count}`)
  const publications = team.sites.reduce((sum, { versions }) => sum + versions.length, 0)
  const [firstMs, lastMs] = resources.costsMs?.map(Math.round) ?? []
  return [
    `${steps.join(', ')}.`,
    `${team.sites.length} sites, ${publications} publications, ${team.facts.size} facts.`,
    `The reader loaded ${reader.counts.pages} pages; ${reader.counts.excused} failed while no edge could serve them.`,
    `Edges kept the protected page from a stranger ${page.refusals} times.`,
    `Edges refused ended keys ${endedKeys.counts.refused} times.`,
    `${endedKeys.counts.excused} reads of such keys passed at edges that could not know of the end.`,
    `An edge had at most ${useText(resources.peak)}.`,
    ...(firstMs
      ? [`A publication cost an edge ${firstMs} ms of CPU time at first, and ${lastMs} ms at last.`]
      : []),
  ].join('\n')
}
