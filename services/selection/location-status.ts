// The place of this edge, and what keeps its region from getting it (client/checks/locations.ts words the advice).

import type { EdgeLocation } from '../../base/api/edge.ts'
import { placeOfCountry } from '../../base/geography/countries.ts'
import { shortestMs } from '../../base/geography/globe.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { isPublic } from '../../resolver/selection/client-network.ts'
import type { LiveEdge } from '../live-edges.ts'
import type { EdgeChooser } from './choose-edges.ts'
import type { Survey } from './survey.ts'

/** Edges that are farther apart are in different regions. */
const regionMs = 40

export function locationStatus(
  self: PeerId,
  serving: readonly LiveEdge[],
  survey: Survey,
  { locate, betweenMs }: Pick<EdgeChooser, 'locate' | 'betweenMs'>,
): EdgeLocation | undefined {
  const own = serving.find(({ peer }) => peer === self)
  const octets = own && parseIpv4(own.address)
  const entry = survey.get(self)
  if (own === undefined || octets === undefined || entry === undefined || !isPublic(octets)) return undefined
  const found = locate(octets)
  const country = found?.area.slice(0, 2) ?? ''
  const whole = placeOfCountry(country)
  const isFar = ({ peer }: LiveEdge): boolean => (betweenMs(self, peer) ?? 0) > regionMs
  const isInCountry = ({ peer, address }: LiveEdge): boolean => {
    const place = survey.get(peer)?.place
    const isListedThere = locate(parseIpv4(address) ?? octets)?.area === country
    return isListedThere && place !== undefined && whole !== undefined && shortestMs(place, whole) === 0
  }
  const sharesArea =
    found?.city === undefined && isInCountry(own) && serving.some(one => isFar(one) && isInCountry(one))
  const withIpv6 = serving.filter(({ ipv6 }) => ipv6 !== '')
  return {
    place: entry.claim?.place,
    isStated: entry.claim?.isStated === true,
    isContradicted: entry.claim !== undefined && entry.place !== entry.claim.place,
    sharedCountry: sharesArea ? country : undefined,
    lacksIpv6: withIpv6.length > 0 && withIpv6.every(isFar),
  }
}
