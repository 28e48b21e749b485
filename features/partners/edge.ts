// Partners at an edge. Their code is loaded with the first partnership or request (service/io/open-feature.ts).

import { join } from 'node:path'
import { withoutFault } from '../../base/fault.ts'
import { checkState } from '../../base/io/state-file.ts'
import { openAtFirstUse } from '../../services/first-use.ts'
import type { BaseHost } from '../../services/host.ts'
import { partnerApi } from '../../services/partners/api.ts'
import { readEpochState } from '../../services/partners/epochs/epoch-file.ts'
import { MirrorTable } from '../../services/partners/mirror-table.ts'
import type { Standby, StandbyParts } from '../../services/partners/standby.ts'

export async function openStandby(host: BaseHost, parts: StandbyParts): Promise<Standby> {
  const { partnerships } = parts
  const table = new MirrorTable()
  const { restoredFrom } = await readEpochState(host.folder)
  // A damaged or repaired table may lack the partnerships of stored copies.
  const copies = await checkState(join(host.folder, 'partner-sites.json'), () => true).catch(withoutFault)
  const hasData = copies !== undefined || restoredFrom !== undefined
  const feature = await openAtFirstUse(
    host,
    {
      // The core answers for epochs, and takes the notice of a replacement.
      routes: Object.values(partnerApi).filter(
        route => route !== partnerApi.epochs && route !== partnerApi.replaced,
      ),
      hasWork: () => hasData || partnerships.isUsed || host.damage.list().length > 0,
    },
    async () => {
      const { openFeature } = await import('./service/io/open-feature.ts')
      return own => openFeature(own, parts, table, restoredFrom)
    },
  )
  partnerships.onFirstUse = feature.wake
  return {
    hosting: {
      table,
      countTraffic: (...traffic) => feature.part?.hosting.countTraffic(...traffic),
      requireFree: domain => feature.part?.hosting.requireFree(domain),
    },
    owning: {
      get hasPartners() {
        return feature.part?.owning.hasPartners ?? partnerships.owned().length > 0
      },
      addRule: async (label, rule, store) =>
        partnerships.isUsed
          ? (await feature.open()).owning.addRule(label, rule, store)
          : store().then(() => ({ left: [], unreached: [] })),
      isPartnerServer: (...server) => feature.part?.owning.isPartnerServer(...server) ?? false,
      registrarAdvice: (...servers) => feature.part?.owning.registrarAdvice(...servers) ?? [],
    },
    get hasOutdatedPartner() {
      return feature.part?.hasOutdatedPartner ?? false
    },
    isMirrored: name => table.labelOf(name) !== undefined,
    isPartnerAddress: address => feature.part?.isPartnerAddress(address) ?? false,
    challengesFor: async name => (partnerships.isUsed ? (await feature.open()).challengesFor(name) : []),
    routes: callers => feature.routes(partners => partners.routes(callers)),
  }
}
