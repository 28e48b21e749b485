// `request.cf`: what a function learns about the visitor and the edge, under the names of Cloudflare Workers.

/** Cloudflare sends this for an address without a country. */
const unknownCountry = 'XX'
const zones = new Map<string, string>()

/** `route` is a JSON object, whose members the result includes. `colo` is the address of the edge. */
export function requestProperties(route: string, country: string | undefined, colo: string): string {
  const code = country ?? unknownCountry
  const members = route.length > 2 ? `${route.slice(0, -1)},` : '{'
  return `${members}"country":"${code}","colo":"${colo}","timezone":"${zoneOf(code)}"}`
}

/** The country is all that is known, so one whose zones differ gets UTC. */
function zoneOf(country: string): string {
  let zone = zones.get(country)
  if (zone === undefined) {
    const locale = new Intl.Locale(`und-${country}`) as Intl.Locale & { getTimeZones(): string[] | undefined }
    const all = locale.getTimeZones() ?? []
    const times = all.map(timeZone => new Date(Date.UTC(2026, 0, 1)).toLocaleString('en', { timeZone }))
    zone = new Set(times).size === 1 ? all[0]! : 'UTC'
    zones.set(country, zone)
  }
  return zone
}
