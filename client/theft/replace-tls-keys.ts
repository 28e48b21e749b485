// Replaces the TLS keys that a removed server had, and revokes each old certificate once no edge serves it.
//
// A key counts as exposed if an edge had it at the first run after the removal. The dates of a certificate cannot
// decide that, because authorities backdate them.

import type { TlsKeys, TlsReplacement } from '../../services/certificates/api.ts'
import type { KeyOutcome } from './key-outcome.ts'

/** Sends a request to every edge, or only reads without one. Throws a Fault unless all answer. */
export type AskAllEdges = (replacement?: TlsReplacement) => Promise<readonly TlsKeys[]>

type Key = TlsKeys['keys'][number]

/** An edge may need a second round for a certificate that another one was still ordering. */
const idleRoundsMax = 3

/** A challenge that reached no server, or one without the answer (RFC 8555 §6.7). */
const failedValidation = /-01: .*:acme:error:(connection|dns|incorrectResponse|tls|unauthorized)\b/
const validationAdvice =
  'the certificate authority could not validate the host. That happens while DNS still points to the removed server. ' +
  'Remove its records, wait until their TTL has passed, and run the command again. The authority reported'

const idsOf = (keys: readonly Key[]): Set<string> => new Set(keys.map(({ id }) => id))

export async function replaceTlsKeys(ask: AskAllEdges, removalBlock: number): Promise<KeyOutcome[]> {
  const lists = await ask()
  let keys = lists.flatMap(list => list.keys)
  // An edge that has joined since the first run got its keys from those that took part in it.
  const checked = idsOf(lists.flatMap(list => (list.removalBlock >= removalBlock ? list.keys : [])))
  const exposed = idsOf(keys.filter(({ id, state }) => state !== 'unmarked' || !checked.has(id)))
  const hosts = Map.groupBy(
    keys.filter(({ id }) => exposed.has(id)),
    ({ host }) => host,
  )
  let least = Number.POSITIVE_INFINITY
  let idleRounds = 0
  while (idleRounds < idleRoundsMax) {
    const unused = exposed.difference(idsOf(keys.filter(({ isInUse }) => isInUse)))
    const answers = await ask({ removalBlock, exposed: [...exposed], unused: [...unused] })
    keys = answers.flatMap(list => list.keys.filter(({ id }) => exposed.has(id)))
    const left = keys.reduce((sum, key) => sum + Number(key.isInUse) + Number(key.state !== 'revoked'), 0)
    if (left === 0) break
    idleRounds = left < least ? 0 : idleRounds + 1
    least = Math.min(least, left)
  }
  const byHost = Map.groupBy(keys, ({ host }) => host)
  return [...hosts.keys()]
    .sort()
    .map(host => outcomeOf(host, idsOf(hosts.get(host)!), byHost.get(host) ?? []))
}

function outcomeOf(subject: string, exposed: ReadonlySet<string>, keys: readonly Key[]): KeyOutcome {
  const isInUse = keys.some(key => key.isInUse)
  if (!isInUse && exposed.isSubsetOf(idsOf(keys.filter(({ state }) => state === 'revoked'))))
    return {
      kind: 'tls',
      subject,
      state: 'done',
      text: 'no edge uses the old key, and its certificate is revoked',
    }
  const what = isInUse ? 'an edge still uses the old key' : 'the old certificate is not revoked yet'
  const failure = keys.find(key => key.failure !== undefined)?.failure
  const advice = failedValidation.test(failure ?? '') && validationAdvice
  return { kind: 'tls', subject, state: 'blocked', text: [what, advice, failure].filter(Boolean).join(': ') }
}
