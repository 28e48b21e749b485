// The settings that an invitation passes to a new edge. An administrator's laptop lacks them, so it asks an edge.
//
// They are not public: the contact is a mail address, and the URL of an authority may name an account.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import { type Infer, parse } from '../../base/schema.ts'
import { isJustSigned, textToSign } from '../../base/signed-texts.ts'
import type { Rpc } from '../io/rpc-endpoint.ts'
import { signerOfText } from '../signed/signed-text.ts'

const schema = v.object({
  /** Empty for the default certificate authority. */
  authority: v.string(),
  contact: v.string(),
  /** The setting origin.privateNetworks, unless it is empty. */
  privateNetworks: v.optional(v.string()),
})
export type EdgeDefaults = Infer<typeof schema>
export const noEdgeDefaults: EdgeDefaults = { authority: '', contact: '' }

/** Parameters: the time in ms since the epoch, and an administrator's signature. */
export const edgeDefaultsMethod = 'inxt_edgeDefaults'
const paramsSchema = v.tuple([v.number(), v.string()])

const textOf = (chainId: number, at: number): string =>
  textToSign('INXT: show the settings for a new edge', { chain: chainId, time: at })

/** `at` is the present time. Faults: access/denied, and those of the chain. */
export async function askForEdgeDefaults(
  rpc: Pick<Rpc, 'call'>,
  chainId: number,
  signer: { sign(text: string): Promise<string> },
  at: number,
): Promise<EdgeDefaults> {
  const answer = await rpc.call(edgeDefaultsMethod, [at, await signer.sign(textOf(chainId, at))])
  return parse(schema, answer, 'bytes/malformed', 'the settings for a new edge')
}

/** Returns the account that asks. Faults: input/invalid, access/denied. */
export function askerOfEdgeDefaults(chainId: number, params: unknown, now: number): string {
  const [at, signature] = parse(paramsSchema, params, 'input/invalid', 'the request')
  if (!isJustSigned('settings for a new edge', at, now))
    throw new Fault(
      'access/denied',
      'the clocks of this machine and of the edge differ by more than 10 minutes',
    )
  const asker = signerOfText(textOf(chainId, at), signature)
  if (asker !== undefined) return asker
  throw new Fault('access/denied', 'the signature is not valid')
}
