// Sets what the full store of a site evicts.

import { Fault } from '../../../base/fault.ts'
import { requireRight } from '../../../client/access/rights.ts'
import { labelOf, type SignedRequest, withWallet } from '../../../client/operations/signed-request.ts'
import { sendWithConsent } from '../../../client/wallet/cost-consent.ts'
import { setTextCall } from '../../../registry-contract/io/text-records.ts'
import {
  evictionKey,
  evictionPolicies,
  parseEvictionPolicy,
} from '../../../registry-contract/names/eviction-policies.ts'

/** Sets which keys of Redis clients a site's full store evicts. Faults: input/invalid, access/denied, chain/*. */
export async function setEviction(
  request: SignedRequest & { readonly site: string; readonly policy: string },
): Promise<void> {
  const policy = parseEvictionPolicy(request.policy)
  if (policy === undefined)
    throw new Fault('input/invalid', `there is no eviction policy "${request.policy}"`, {
      hint: `Use one of ${evictionPolicies.join(', ')}.`,
    })
  const name = await labelOf(request.site)
  await withWallet(request, async (chain, wallet) => {
    await requireRight(chain, wallet.address, 'manage', name)
    const call = setTextCall(chain.addresses, name, evictionKey, policy)
    await sendWithConsent(request, wallet, `set the eviction policy of ${name}`, call)
  })
}
