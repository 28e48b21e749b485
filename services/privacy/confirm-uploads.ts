// Asks the other edges of a team whether a user may use a version. One edge checks an upload, and others then get the
// transaction, the preview or the smoke test.

import * as v from 'valibot'
import { withoutFault } from '../../base/fault.ts'
import type { Log } from '../../base/io/log.ts'
import { openJsonRequests } from '../../overlay/io/json-requests.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { Network } from '../live-network.ts'
import type { ContentRights, ContentRightsOptions } from './content-rights.ts'

const timeoutMs = 5000
const text = v.pipe(v.string(), v.maxLength(300))

/** Answers the other edges with `mayUse`, and returns the function that asks them. */
export function openConfirmations(
  network: Pick<Network, 'overlay' | 'registered'>,
  log: Log,
  mayUse: ContentRights['mayUse'],
): ContentRightsOptions['askOtherEdges'] {
  const ask = openJsonRequests(network.overlay.channel, log, {
    name: 'content-rights',
    request: v.object({ user: text, root: text }),
    response: v.object({ mayUse: v.boolean() }),
    bytesMax: 4096,
    timeoutMs,
    answer: async ({ user, root }) => ({ mayUse: await mayUse(user, root) }),
  })
  async function askEdge(edge: LiveEdge, user: string, root: string): Promise<boolean> {
    const answer = await ask(edge.peer, { user, root }).catch(withoutFault)
    return answer?.mayUse === true
  }
  return (user, root) => {
    const others = network.registered().filter(({ peer }) => peer !== network.overlay.peer)
    return anyConfirms(others.map(edge => askEdge(edge, user, root)))
  }
}

/** Resolves with the first confirmation, so that a silent edge delays only a refusal. */
export function anyConfirms(answers: readonly Promise<boolean>[]): Promise<boolean> {
  const { promise, resolve, reject } = Promise.withResolvers<boolean>()
  const seen = answers.map(async answer => {
    if (await answer) resolve(true)
  })
  Promise.all(seen).then(() => resolve(false), reject)
  return promise
}
