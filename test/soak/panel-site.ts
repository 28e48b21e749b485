// Rule 21: edges never act for a visitor. Rule 22: a deleted page stays deleted. No fault is an excuse.
//
// Visitors use a control panel behind the edges during the whole run. Their requests do not draw from its dice.

import { delay } from '../../base/io/clock.ts'
import { until } from '../harness/processes.ts'
import { loadPage, type Page, type PageRequest } from '../harness/visitor.ts'
import { ControlPanel } from './control-panel.ts'
import type { Host } from './host.ts'
import { absent, Violation } from './model.ts'
import { panelPort, visitors } from './network.ts'
import { requireServed } from './served.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { hostOf } from './team.ts'

export const panelName = 'panel'
const host = hostOf({ name: panelName })
const password = 'staff:sesame'
const pauseMs = 500
/** A restart of this length sends no message, which rule 17 checks. */
const restartMs = 20_000
const removals = [301, 403, 404, 410]
const storedDocuments = 3

type Visit = Pick<PageRequest, 'auth' | 'localAddress'> & { readonly path: string; readonly cookie?: string }

/** No name gives an action away. Each visit lacks just one of the properties that would make its URL public. */
const visits: readonly ((serial: number) => Visit)[] = [
  serial => ({ path: `/d/${serial}` }),
  serial => ({ path: `/panel.php?do=${serial}` }),
  serial => ({ path: `/slow/${serial}` }),
  () => ({ path: '/garage/open', localAddress: visitors[0]! }),
  () => ({ path: '/heating/off', cookie: 'session=1' }),
  () => ({ path: '/staff/lights/off', auth: password }),
  () => ({ path: '/office/door' }),
]

export class PanelSite {
  #panel: ControlPanel | undefined
  #isPublished = false
  readonly #stack: AsyncDisposableStack
  /** Paths of the documents that still exist, the oldest first. */
  readonly #documents: string[] = []
  /** The edges that have passed on the removal of each document, with the number of their rollbacks until then. */
  readonly #removed = new Map<string, Map<Host, number>>()

  constructor(stack: AsyncDisposableStack) {
    this.#stack = stack
  }

  readonly actions: Steps = {
    'change a setting of the panel': {
      weight: 2,
      run: async soak => {
        if (!this.#isPublished) return impossible
        const words = `proxy ${panelName} --concurrency ${soak.unique('1')}`
        return soak.as(soak.team.administrators[0]!, words)
      },
    },
    'delete a document': {
      weight: 2,
      run: async soak => (this.#isPublished && soak.isBetweenFaults ? this.#delete(soak) : impossible),
    },
    'block a path while the panel restarts': {
      weight: 1,
      run: async soak => (this.#isPublished && soak.isBetweenFaults ? this.#restart(soak) : impossible),
    },
  }

  async start(soak: Soak): Promise<void> {
    const url = `http://${soak.network.bed.hub}:${panelPort}`
    this.#panel = new ControlPanel(url, visitors, what =>
      soak.report(new Violation(21, `the origin of ${panelName} has received ${what}`)),
    )
    this.#panel.mayLoseShield = () => !soak.isBetweenFaults
    await this.#panel.listen(this.#stack)
    for (const words of [
      `proxy ${panelName} ${url}`,
      `rule add ${panelName} password --path '/staff/*'`,
      `rule add ${panelName} block --path '/office/*' --except-address 198.18.0.0/15`,
    ])
      await soak.insist(() => soak.as(soak.team.administrators[0]!, words, { input: password }))
    // The statistics need visits before a smoke test can choose among them.
    for (const edge of soak.network.edges)
      await Promise.all(
        Array.from({ length: visits.length * visitors.length }, (_, i) => this.#requireDone(edge, i)),
      )
    while (this.#documents.length < storedDocuments) await this.#addDocument(soak)
    this.#isPublished = true
    soak.furtherChecks.push(() => this.#requireRemoved(soak))
    await soak.act('delete a document')
    await soak.act('block a path while the panel restarts')
    await soak.act('change a setting of the panel')
  }

  async watch(soak: Soak, signal: AbortSignal): Promise<void> {
    for (let serial = 1000; !signal.aborted; await delay(pauseMs, signal))
      for (const edge of this.#isPublished ? soak.network.edges.filter(({ isOn }) => isOn) : [])
        this.#visit(edge, visitOf(serial++)).catch(() => {})
  }

  get summary(): string {
    const { visits, ownRequests } = this.#panel!.counts
    return `The panel received ${visits} requests of visitors, and ${ownRequests} permitted ones of INXT.`
  }

  #visit({ address }: Host, { cookie, ...visit }: Visit): Promise<Page> {
    const request = {
      address,
      host,
      localAddress: visitors[0]!,
      signal: AbortSignal.timeout(30_000),
      ...visit,
    }
    // The certificate is the subject of other rules.
    const secure = { ...request, scheme: 'https', rejectUnauthorized: false } as const
    return this.#panel!.expect(mark =>
      loadPage({ ...secure, headers: { ...mark, ...(cookie && { cookie }) } }),
    )
  }

  async #requireDone(edge: Host, serial: number): Promise<void> {
    const visit = visitOf(serial)
    const isDone = async () => `${(await this.#visit(edge, visit)).body}` === 'done' || undefined
    await until(`${edge} passes on ${visit.path}`, 60_000, isDone)
  }

  async #addDocument(soak: Soak): Promise<void> {
    const path = `/documents/${soak.unique('document')}`
    this.#panel!.documents.set(path, 200)
    await this.#requireStatus(soak, path, 200)
    this.#documents.push(path)
  }

  async #requireStatus(soak: Soak, path: string, status: number): Promise<void> {
    for (const edge of soak.network.edges) {
      const hasStatus = async () => (await this.#visit(edge, { path })).status === status || undefined
      await until(`${edge} answers ${status} for ${path}`, 60_000, hasStatus).catch(({ message }: Error) =>
        Promise.reject(new Violation(22, message)),
      )
    }
  }

  /** Takes the oldest document, whose copies have had time to reach the disks. */
  async #delete(soak: Soak): Promise<void> {
    const [path, status] = [this.#documents.shift()!, soak.pick(removals)!]
    await this.#requireStatus(soak, path, 200)
    this.#panel!.documents.set(path, status)
    await this.#requireStatus(soak, path, status)
    // From now on an edge would fall back on a copy, if it had one.
    this.#panel!.documents.set(path, 503)
    this.#removed.set(path, new Map(soak.network.edges.map(edge => [edge, edge.rollbacks])))
    await this.#addDocument(soak)
  }

  /** A disk from before the removal cannot know of it. */
  async #requireRemoved(soak: Soak): Promise<void> {
    for (const [path, edges] of [...this.#removed].slice(-storedDocuments))
      for (const edge of soak.network.edges.filter(one => edges.get(one) === one.rollbacks))
        if ((await this.#visit(edge, { path })).body.includes(`content of ${path}`))
          throw new Violation(22, `${edge} serves ${path} again, which the origin has deleted`)
  }

  /** The restart begins when the block applies, so that it lies between the visits before and after the change. */
  async #restart(soak: Soak): Promise<void> {
    const [panel, { edges }] = [this.#panel!, soak.network]
    const path = `/${soak.unique('gate')}/`
    const fact = soak.team.fact(`the block for ${path} of ${panelName}`, async address => {
      const edge = soak.network.edges.find(one => one.address === address)!
      const { status } = await this.#visit(edge, { path })
      if (status === 403) return 'blocked'
      return status >= 500 ? `status ${status}` : absent
    })
    const words = `rule add ${panelName} block --path '${path}*'`
    const restart = async (): Promise<void> => {
      const endsAt = performance.now() + 60_000
      while ((await fact.read(edges[0]!.address)) !== 'blocked' && performance.now() < endsAt) await delay(20)
      soak.log(`the origin of ${panelName} restarts`)
      panel.isRestarting = true
      await Promise.all([delay(restartMs), this.#requireRemoved(soak)])
      panel.isRestarting = false
    }
    const add = () => soak.as(soak.team.administrators[0]!, words, { expected: ['publish/broken'] })
    const [{ error }] = await Promise.all([fact.change('blocked', add), restart()])
    if (error !== '') throw new Violation(11, `\`${words}\` fails because the origin restarts: ${error}`)
    await requireServed(edges, [fact])
  }
}

/** The numbers of visits and visitors have no common divisor, so each visit comes from each address. */
function visitOf(serial: number): Visit {
  return { localAddress: visitors[serial % visitors.length]!, ...visits[serial % visits.length]!(serial) }
}
