// A restored edge keeps telling the servers it has replaced, which may have nobody to ask (docs/design/backups.md).
//
// Anybody can fetch an epoch, so a notice has a second signature, for the address of its recipient.

import { fromHex, toHex, utf8 } from '../../../base/bytes.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { Routes } from '../../../edge/dependencies.ts'
import { serve } from '../../../edge/serve-route.ts'
import { createVerify, type Sign } from '../../../overlay/signature.ts'
import { type Epoch, partnerApi, type ReplacementNotice } from '../api.ts'
import { epochTimeoutMs } from '../io/ask-for-epochs.ts'
import { readEpochState } from './epoch-file.ts'
import { requireNoSuccessor, type Server } from './own-epoch.ts'

/** A server mostly returns soon, and later its address may be a stranger's. The share gives 12 s after a week. */
export const noticePause = { minMs: 1000, maxMs: 600_000, shareOfAge: 1 / 50_000 }

const verify = createVerify()
const signedBytes = ({ number }: Epoch, recipient: string): Uint8Array =>
  utf8(`INXT replacement\n${number}\n${recipient}`)

export function signNotice(epoch: Epoch, recipient: string, sign: Sign): ReplacementNotice {
  return { epoch, signature: `0x${toHex(sign(signedBytes(epoch, recipient)))}` }
}

/** Returns the pause until the next notices. */
export async function sendNotices({ folder, address }: Server, sign: Sign, date: number): Promise<number> {
  const { isDue, own, predecessors = [] } = await readEpochState(folder)
  // Until a restore is confirmed, its folder has the epoch of the original.
  if (isDue) return noticePause.minMs
  if (own === undefined) return noticePause.maxMs
  const others = predecessors.filter(one => one.address !== address)
  await Promise.all(
    others.map(edge => {
      const call = { body: signNotice(own, edge.address, sign), timeoutMs: epochTimeoutMs }
      return callEdge({ ...edge, isFromOutside: true }, partnerApi.replaced, call).catch(withoutFault)
    }),
  )
  const { minMs, maxMs, shareOfAge } = noticePause
  return Math.min(maxMs, Math.max(minMs, shareOfAge * Math.abs(date - own.number)))
}

/** `notice` may come from anybody. Fault state/replaced. */
export async function takeNotice(server: Server, { epoch, signature }: ReplacementNotice): Promise<void> {
  if (verify(fromHex(server.peerKey)!, signedBytes(epoch, server.address), fromHex(signature)!))
    await requireNoSuccessor(server, [epoch])
}

export function noticeRoute(server: Server, onError: (error: unknown) => void): Routes {
  return serve(partnerApi.replaced, async ({ body }) => {
    await takeNotice(server, body).catch(onError)
    return {}
  })
}
