// Stores the offer of an owner to hand the data of a site over to its next owner (services/tenures.ts), as a kind in
// the table of signed statements.
//
// Only the present owner can make an offer. A former owner could otherwise plant values in the buyer's store. An edge
// that was off until after the sale takes the offer if other edges vouch for it.

import * as v from 'valibot'
import { Fault, withoutFault } from '../../base/fault.ts'
import { hex, type Infer } from '../../base/schema.ts'
import { isJustSigned } from '../../base/signed-texts.ts'
import { serve } from '../../edge/serve-route.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { Host, Service } from '../host.ts'
import type { Verdict } from '../statement-table.ts'
import { offerSkewMsMax } from '../tenures.ts'
import { handoverApi, offerMs, offerText } from './api.ts'

const signedOffer = v.object({ from: hex(20), ...handoverApi.offer.body.entries })
type SignedOffer = Infer<typeof signedOffer>

export async function openHandover(host: Host): Promise<Service> {
  const { sites, tenures, date } = host
  const apply = (label: string, { from, to, at }: SignedOffer) => tenures.offer(label, { from, to, at })
  const offers = await host.statements.open<SignedOffer>({
    name: 'offers',
    schema: signedOffer,
    subjectOf: () => '',
    judge: (label, offer, known) => judge(host, label, offer, known),
    isNeeded: (_, { at }) => !host.clockHistory.hasAge(at, offerMs),
    onAdded: (label, offer) => void apply(label, offer).catch(withoutFault),
  })
  // The edge may have stopped between its two writes.
  for (const label of offers.labels()) await apply(label, offers.get(label, '')!).catch(withoutFault)
  return {
    routes: serve(handoverApi.offer, async ({ params: { name }, body }) => {
      await host.access.confirmRights()
      const offer = { from: sites.ownerOf(name) ?? '', ...body }
      if (!mayOffer(host, name, signerOf(host, name, offer))) throw unsigned(name)
      if (offer.to === offer.from) throw new Fault('input/invalid', `${name} belongs to ${offer.to} already`)
      if (!isJustSigned('hand-over of data', offer.at, date()))
        throw new Fault('access/denied', 'the offer was not signed recently: is one of the two clocks wrong?')
      offers.add(name, offer)
      // Another edge may have sent the same offer first.
      const { to, at } = offers.get(name, '') ?? {}
      if (to !== offer.to || at !== offer.at || !(await apply(name, offer)))
        throw new Fault('access/denied', `the owner of ${name} has signed a later offer`)
      await Promise.all([offers.saved(), offers.spread(name, offer)])
      return { isShared: true }
    }),
  }
}

function judge(host: Host, label: string, offer: SignedOffer, known: SignedOffer | undefined): Verdict {
  const { sites, date } = host
  const owner = sites.ownerOf(label)
  // An offer that is further ahead was made while the clocks were wrong.
  const isCurrent = ({ at }: SignedOffer): boolean => at <= date() + offerSkewMsMax && date() < at + offerMs
  if (!isCurrent(offer) || offer.to === offer.from) return 'old'
  if (known !== undefined && isCurrent(known) && !replaces(offer, known, owner)) return 'old'
  const signer = signerOf(host, label, offer)
  if (offer.from === owner && mayOffer(host, label, signer)) return 'new'
  const isPossible =
    offer.from === owner ? sites.hasEverActed(signer, label) : offer.to === sites.ownersOf(label)?.[0]
  if (signer !== undefined && isPossible) return 'unproven'
  throw unsigned(label)
}

/** The offer of the present owner replaces that of a former one, whatever their clocks said. */
function replaces(offer: SignedOffer, known: SignedOffer, owner: string | undefined): boolean {
  if (offer.from !== known.from && (offer.from === owner || known.from === owner)) return offer.from === owner
  return offer.at === known.at ? `${offer.to}` > `${known.to}` : offer.at > known.at
}

/** In a team, only an administrator gives data away. */
function mayOffer({ sites }: Host, label: string, signer: string | undefined): boolean {
  return sites.may(signer, signer === sites.ownerOf(label) ? 'manage' : 'administer', label)
}

const signerOf = ({ networkId }: Host, label: string, offer: SignedOffer): string | undefined =>
  signerOfText(offerText(networkId, label, offer), offer.signature)

const unsigned = (name: string): Fault =>
  new Fault('access/denied', `the owner of ${name} did not sign the offer`)
