// Visits new versions of a site at an edge that does not store them, to see from which holder it fetches the blocks.
//
// On one machine all holders are equally near, so the edge moves away from all others but one.

import { rendezvous } from '../../../base/rendezvous-hash.ts'
import { type EdgeView, listsInDns, requestPath, roundTripTo } from '../observe.ts'
import { farMs, isFar } from './coordinates.ts'
import { type Experiment, edgesText, type Sight, type Trial } from './trial.ts'
import { publishVersion } from './trial-site.ts'

const label = 'experiment-holder'
/** The default of `content.replicas`. */
const copies = 3
/**
 * An edge also asks a far holder when the near one hesitates, so one miss is allowed. A blind choice among three
 * holders would pass in one case of 22.
 */
const visits = { nearMin: 4, farMax: 1 }

export const holder: Experiment = {
  edgesMin: () => copies + 1,
  needs: `${copies} edges store each site, and another one must lack it`,

  async begin(trial) {
    const { name, edge } = trial
    trial.announce(`${name} will be visited for a site that it does not store`, 'warning')
    const { others } = await trial.look()
    const neighbour = others.find(({ number }) => !trial.devnet.isInUse(number)) ?? others[0]!
    const { address: except, number } = neighbour
    trial.order({ inject: { kind: 'delay', delayMs: farMs, port: edge.overlayPort, except } })
    trial.say(`${name} moves ${farMs} ms away from all edges but edge ${number}`)
    await trial.expect(
      `${name} has not measured its new distances`,
      ({ own, others }) =>
        others.every(({ address }) => address === except || isFar(roundTripTo([own], address, 'measured'))) &&
        `${name} has measured its new distances`,
    )
    let [near, far] = [0, 0]
    while (near < visits.nearMin && far <= visits.farMax) {
      if (await visitNewVersion(trial, near + far + 1, number)) near++
      else far++
    }
    const result = `${name} fetched ${near} of ${near + far} versions from the nearest holder`
    if (near < visits.nearMin) trial.fail(result)
    trial.say(result, 'good')
  },

  async undo(trial) {
    const { name } = trial
    trial.announce(`${name} moves back to the other edges`, 'plain')
    await trial.expect(
      `${name} still measures long round trips`,
      ({ own, others }) =>
        own.status &&
        others.every(
          ({ number, address }) =>
            trial.devnet.isInUse(number) || !isFar(roundTripTo([own], address, 'measured')),
        ) &&
        `${name} measures short round trips again`,
      'good',
    )
  },
}

/** Returns whether the blocks came from a holder that is as near as any. */
async function visitNewVersion(trial: Trial, version: number, neighbour: number): Promise<boolean> {
  const { name, edge, peer } = trial
  const { others } = await trial.look()
  const serving = others.filter(
    other => other.status && others.every(view => listsInDns(view, other.address)),
  )
  // An edge without the chain refuses uploads, and its copy would go to the next edge.
  const storing = serving.filter(({ status }) => status!.chain.healthy)
  if (storing.length < copies)
    trial.fail(
      `only ${storing.length} other edges can store the site; undo other experiments, and start all edges`,
    )
  const peers = [peer, ...serving.map(({ status }) => status!.peer)]
  const isStoring = (id: string): boolean => storing.some(({ status }) => status!.peer === id)
  const { host, path, bytes, holders } = await publishVersion(trial, {
    label,
    through: storing.toSorted((a, b) => Number(b.number === neighbour) - Number(a.number === neighbour)),
    copies,
    isWanted: root => rendezvous(root, peers, copies).every(isStoring),
  })
  const holding = others.filter(({ address }) => holders.includes(address))
  let isNearest = false
  const check = async ({ own }: Sight) => {
    if (own.status === undefined || own.candidates === undefined) return false
    const response = await requestPath(edge, host, path)
    if (!response?.body?.equals(bytes)) return false
    const subject = `version ${version} is at ${edgesText(holding)}`
    const supplier = own.candidates.find(({ peer }) => `${response.headers['cache-status']}`.includes(peer))
    const source = others.find(({ address }) => address === supplier?.address)
    if (source === undefined) return `${subject}, but ${name} had it before the visit`
    const sourceMs = roundTripTo([own], source.address, 'measured')
    if (sourceMs === undefined) return `${subject}; it comes from edge ${source.number}`
    const rttsMs = holding.map(({ address }) => roundTripTo([own], address, 'measured') ?? sourceMs)
    isNearest = !isFar(sourceMs - Math.min(...rttsMs))
    const otherMs = isNearest ? Math.max(...rttsMs) : Math.min(...rttsMs)
    const distances = `${Math.ceil(sourceMs)} ms away, not ${Math.ceil(otherMs)} ms`
    return `${subject}; it comes from edge ${source.number} (${distances})`
  }
  await trial.expect(`${name} does not serve version ${version} of ${host}`, check)
  return isNearest
}
