// Receives the offer of an owner to hand the data of a site over to its next owner (services/tenures.ts).
//
// Only the present owner can make an offer. A former owner could otherwise plant values in the buyer's store.

import { Fault } from '../../base/fault.ts'
import { serve } from '../../edge/serve-route.ts'
import { signerOfText } from '../../registry-contract/signed/signed-text.ts'
import type { Host, Service } from '../host.ts'
import { offerSkewMsMax } from '../tenures.ts'
import { handoverApi, offerText } from './api.ts'

export function openHandover({ networkId, sites, tenures, date }: Host): Service {
  return {
    routes: serve(handoverApi.offer, async ({ params: { name }, body }) => {
      const { to, at, signature } = body
      const from = sites.publishersOf(name)?.[0]
      if (from === undefined || signerOfText(offerText(networkId, name, body), signature) !== from)
        throw new Fault('access/denied', `the owner of ${name} did not sign the offer`)
      if (to === from) throw new Fault('input/invalid', `${name} belongs to ${to} already`)
      if (Math.abs(date() - at) > offerSkewMsMax)
        throw new Fault('access/denied', 'the offer was not signed just now: is one of the two clocks wrong?')
      if (!(await tenures.offer(name, { from, to, at })))
        throw new Fault('access/denied', `the owner of ${name} has signed a later offer`)
      return {}
    }),
  }
}
