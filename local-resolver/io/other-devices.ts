// Keeps addresses that only this machine can reach out of the answers for other devices.

import { isThisMachine } from '../../resolver/io/allowed-clients.ts'
import { reasons } from '../../resolver/wire/extended-dns-error.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { siteTypes } from '../../resolver/zone/suffix-zone.ts'
import type { Resolution } from '../recursive/recursor.ts'

/** Also matches the hints of an HTTPS record. */
const loopback = /(^|[=,"])(127(\.\d+){3}|::1)($|[," ])/

/** `gateway` is an address of this machine. */
export function reachesGateway(client: string, gateway: string): boolean {
  return !loopback.test(gateway) || isThisMachine(client)
}

/** Returns the answer for a name of a network or of ENS that `client` may have. No other client shares it. */
export function answerFor(client: string, resolution: Resolution): Resolution {
  const own = { ...resolution, isPersonal: true }
  const kept = resolution.answers.map(set => {
    const data = set.data.filter(one => !siteTypes.has(set.type) || !loopback.test(dataText(one, set.type)))
    return data.length === set.data.length ? set : { ...set, data, signatures: [] }
  })
  if (kept.every((set, i) => set === resolution.answers[i]) || isThisMachine(client)) return own
  const reason = {
    code: reasons.prohibited,
    text: 'a loopback address is given only to the machine of the resolver',
  }
  return { ...own, answers: kept.filter(({ data }) => data.length > 0), reason }
}
