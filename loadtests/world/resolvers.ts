// The resolvers of the visitors: two instances of Unbound at the provider in each city, in other /24 networks than the
// visitors. One of them sends the client subnet (RFC 7871).

import type { City } from './cities.ts'
import type { Host, HostPlan, World } from './world.ts'

const kinds = {
  resolver: ['module-config: iterator'],
  'subnet-resolver': ['module-config: "subnetcache iterator"', 'send-client-subnet: 0.0.0.0/0'],
}

export function resolverHostsIn(city: City): HostPlan[] {
  return Object.keys(kinds).map(role => ({ role, city, provider: 'isp' }))
}

/** Without `cacheS`, they keep an answer for its TTL. */
export function startResolvers(world: World, city: City, cacheS?: number): Promise<Host[]> {
  const started = Object.entries(kinds).map(async ([role, modules]) => {
    const host = world.host(role, city)
    const hints = `. 3600 NS ns.example.org.\nns.example.org. A ${world.outside.root}\n`
    const settings = [
      'server:',
      `interface: ${host.address}`,
      'access-control: 0.0.0.0/0 allow',
      `root-hints: ${await world.write(host, 'root.hints', hints)}`,
      'do-ip6: no',
      'use-syslog: no',
      ...['username', 'chroot', 'pidfile'].map(name => `${name}: ""`),
      ...modules,
      ...(cacheS === undefined ? [] : [`cache-max-ttl: ${cacheS}`]),
    ]
    const config = await world.write(host, 'unbound.conf', `${settings.join('\n')}\n`)
    await world.start(host, 'unbound', '-d', '-c', config).printed(/start of service/)
    return host
  })
  return Promise.all(started)
}
