// Opens the partnerships of a private network. Their table also has its epochs, so it is needed without any partner.

import { features } from '../../features/index.ts'
import type { PossibleEdges } from '../../services/chain/possible-edges.ts'
import type { BaseHost } from '../../services/host.ts'
import { epochRoute } from '../../services/partners/epochs/epochs.ts'
import { openWire } from '../../services/partners/io/open-wire.ts'
import { Partnerships } from '../../services/partners/partnerships.ts'
import type { StandbyParts } from '../../services/partners/standby.ts'
import { watchEpoch } from './watch-epoch.ts'

/** Call it before the exchange of statements starts. */
export async function openPartners(
  host: BaseHost,
  parts: Omit<StandbyParts, 'partnerships' | 'wire'>,
  possibleEdges: PossibleEdges | undefined,
) {
  const feature = await Object.values(features)
    .find(({ standby }) => standby)
    ?.standby?.()
  const wire = openWire(host)
  const partnerships = await Partnerships.open(host)
  const partners = await feature?.openStandby(host, { ...parts, partnerships, wire })
  const notices = await watchEpoch(host, partnerships, wire, possibleEdges)
  return { partners, epochs: { ...epochRoute(partnerships), ...notices } }
}
