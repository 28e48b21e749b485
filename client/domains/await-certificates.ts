// Holds a change back until the edges have certificates for the hosts that it moves from another server to a site.

import { isEdgeFailure } from '../../base/api/response.ts'
import { Fault } from '../../base/fault.ts'
import { delay, realClock } from '../../base/io/clock.ts'
import { callEdge, type EdgeEndpoint } from '../../base/io/edge-client.ts'
import type { Change, LogId, Write } from '../../resolver/changes/change.ts'
import { impliedNames } from '../../resolver/changes/implied-records.ts'
import { addressKinds } from '../../resolver/changes/record-sets.ts'
import { domainApi, type PreparedHost } from '../../services/domains/api/domains.ts'
import { createSteps, type OnProgress } from '../operations/progress.ts'

/** Longer than one order. Each new certificate starts it again. */
const patienceMs = 150_000
const pauseMs = 1000
const timeoutMs = 45_000

/** Returns a warning for each host that cannot be prepared. Faults: certificate/refused, and those of a request. */
export async function awaitCertificates(
  id: LogId,
  change: Change,
  edges: readonly EdgeEndpoint[],
  onProgress: OnProgress | undefined,
): Promise<string[]> {
  if (!change.writes.some(mayLeadToSite)) return []
  const ask = async (): Promise<readonly PreparedHost[]> => {
    const hosts = await prepareAtAny(edges, id, change)
    const refused = hosts.find(({ state }) => state === 'forbidden' || state === 'failed')
    if (refused !== undefined) throw noCertificate(id, refused, edges)
    return hosts
  }
  let hosts = await ask()
  const having = (...states: PreparedHost['state'][]) => hosts.filter(({ state }) => states.includes(state))
  const wanted = having('ordering', 'ready')
  if (wanted.length > 0) {
    const subject =
      wanted.length === 1 ? `a certificate for ${wanted[0]!.host}` : `${wanted.length} certificates`
    await createSteps(onProgress).bar(`the edges have ${subject}`, wanted.length, async advance => {
      let fewest = wanted.length
      let endsAt = realClock.now() + patienceMs
      for (let left = having('ordering'); left.length > 0; left = having('ordering')) {
        if (left.length < fewest) {
          advance(fewest - left.length)
          fewest = left.length
          endsAt = realClock.now() + patienceMs
        }
        if (realClock.now() > endsAt) throw noCertificate(id, left[0]!, edges)
        await delay(pauseMs)
        hosts = await ask()
      }
    })
  }
  return having('impossible').map(
    ({ host, why }) =>
      `${host} could not get its certificate in advance, because ${why}. ` +
      'HTTPS may fail until its old address has left the caches.',
  )
}

/** Only edges have the whole zone. Some removals count, because they may uncover the site of the claim. */
function mayLeadToSite({ name, type, after }: Write): boolean {
  if (!addressKinds.includes(type)) return false
  return after.length === 0 ? [...impliedNames, '*'].includes(name) : type !== 'A' && type !== 'AAAA'
}

async function prepareAtAny(edges: readonly EdgeEndpoint[], { domain, owner }: LogId, { signed }: Change) {
  const call = { params: { domain }, body: { owner, proposed: signed }, timeoutMs, waitsIfLimited: true }
  let failure: unknown
  for (const edge of edges) {
    try {
      return (await callEdge(edge, domainApi.prepare, call)).hosts
    } catch (error) {
      if (!isEdgeFailure(error)) throw error
      failure = error
    }
  }
  throw failure
}

function noCertificate(
  { domain }: LogId,
  { host, state, why = 'the order timed out' }: PreparedHost,
  edges: readonly EdgeEndpoint[],
): Fault {
  const name = host === domain ? '@' : host.slice(0, -domain.length - 1)
  return new Fault('certificate/refused', `${host} gets no certificate: ${why}`, {
    meaning: 'HTTPS would fail at the edges, so the records were not changed.',
    hint:
      state === 'forbidden'
        ? `Allow the authority in a CAA record, and try again. \`inxt domain dns list ${domain}\` shows the records.`
        : 'Try again when the cause is fixed. To switch without a certificate, first run: ' +
          `inxt domain dns set ${domain} '${name}' A ${edges[0]!.address}`,
  })
}
