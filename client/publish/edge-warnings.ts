// What the publisher of a site on an open network is told about the edges that its owner admits and pays.

import { withoutFault } from '../../base/fault.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { admissionFindings, findingText } from '../edges/dwindling-edges.ts'
import { featureStep } from '../feature-steps.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from './publication-session.ts'

/** Only the edges that have just confirmed the version are asked. A fault gives no warning: the site is live. */
export async function dwindlingWarnings(
  request: SignedRequest,
  { name, edges }: { readonly name: string; readonly edges: readonly { readonly address: string }[] },
): Promise<string[]> {
  const live = request.network.edges.filter(edge => edges.some(({ address }) => address === edge.address))
  const ofAccount = async () => {
    await using chain = await openChainOf(request, live)
    const { owner } = await readName(chain.reader, chain.addresses, name)
    return await featureStep('paidEdgeFindings')?.(chain, owner.toLowerCase(), live)
  }
  const [admitted, paid = []] = await Promise.all([
    admissionFindings(live, name),
    ofAccount().catch(withoutFault),
  ])
  return [...admitted, ...paid].filter(({ level }) => level !== 'advice').map(findingText)
}
