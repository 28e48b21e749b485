// Finds a home router by UPnP and has it forward ports: UPnP Device Architecture 1.1 §1.3, WANIPConnection:1 §2.4.
//
// `@achingbrain/nat-port-mapper` uses actions that only version 2 of the standard has, and most home routers offer
// version 1. Routers of version 2 must also support version 1, so this is the only one that is needed.

import { createSocket } from 'node:dgram'
import { isIPv4 } from 'node:net'
import { createHttpClient, type HttpClient } from '../../base/io/http-client.ts'

const group = '239.255.255.250'
const groupPort = 1900
const deviceType = 'urn:schemas-upnp-org:device:InternetGatewayDevice:1'
/** UPnP services that forward ports, for routers connected by Ethernet or by PPP. */
const connectionTypes = /^urn:schemas-upnp-org:service:(WANIPConnection|WANPPPConnection):[12]$/
/** A datagram may be lost, so the search is repeated. */
const searchEveryMs = 1_000
const leaseSeconds = 3_600
const bytesMax = 256 * 1024
const totalMs = 5_000
/** UPnP error code of a router that supports only permanent mappings. */
const onlyPermanent = 725

interface Mapping {
  readonly port: number
  readonly protocol: 'tcp' | 'udp'
}

export interface UpnpRouter {
  readonly host: string
  externalIp(): Promise<string | undefined>
  /** Rejects if the router does not forward the port. */
  map(
    port: number,
    host: string,
    options: { readonly protocol: 'tcp' | 'udp' },
  ): Promise<{ externalPort: number }>
  /** Removes the mappings. */
  stop(): Promise<void>
}

interface Control {
  readonly url: string
  readonly service: string
}

/** Returns the text of the first element with this name, without markup. */
function elementText(xml: string, name: string): string | undefined {
  return new RegExp(`<(?:\\w+:)?${name}>\\s*([^<]*?)\\s*</`).exec(xml)?.[1]
}

/** Returns the service of a device description that forwards ports. Its address must be on the router itself. */
export function controlOf(description: string, location: string): Control | undefined {
  const base = elementText(description, 'URLBase') || location
  for (const [service] of description.matchAll(/<service>.*?<\/service>/gs)) {
    const type = elementText(service, 'serviceType') ?? ''
    const url = URL.parse(elementText(service, 'controlURL') ?? '', base)
    if (!connectionTypes.test(type) || url?.hostname !== new URL(location).hostname) continue
    return { url: url.href, service: type }
  }
  return undefined
}

/** Returns the URL of the device description, if the response comes from a router at the sender's own address. */
export function locationOf(response: string, sender: string): string | undefined {
  if (!/^HTTP\/1\.1 200\b/.test(response) || !/^st:.*:InternetGatewayDevice:[12]\s*$/im.test(response))
    return undefined
  const url = URL.parse(/^location:\s*(\S+)\s*$/im.exec(response)?.[1] ?? '')
  return url?.protocol === 'http:' && url.hostname === sender ? url.href : undefined
}

/** Yields the locations of the routers that answer at this address of the machine. */
async function* search(localAddress: string, signal: AbortSignal): AsyncGenerator<string> {
  const socket = createSocket('udp4')
  const found = new Set<string>()
  let wake = (): void => {}
  socket.on('message', (message, { address }) => {
    const location = locationOf(message.toString('latin1'), address)
    if (location !== undefined && found.size < 8) found.add(location)
    wake()
  })
  socket.on('error', () => wake())
  const onAbort = (): void => wake()
  signal.addEventListener('abort', onAbort)
  const request = [
    'M-SEARCH * HTTP/1.1',
    `HOST: ${group}:${groupPort}`,
    'MAN: "ssdp:discover"',
    'MX: 1',
    `ST: ${deviceType}`,
    '\r\n',
  ].join('\r\n')
  const send = (): void => socket.send(request, groupPort, group, () => {})
  socket.bind(0, localAddress, send)
  const timer = setInterval(send, searchEveryMs)
  try {
    const given = new Set<string>()
    while (!signal.aborted) {
      const next = [...found].find(location => !given.has(location))
      if (next === undefined) await new Promise<void>(resolve => (wake = resolve))
      else {
        given.add(next)
        yield next
      }
    }
  } finally {
    clearInterval(timer)
    signal.removeEventListener('abort', onAbort)
    socket.close()
  }
}

/** Carries the UPnP error code of a refusal, or else the HTTP status. */
class Refused extends Error {
  readonly code: number
  constructor(code: number) {
    super(`the router refuses with error ${code}`)
    this.code = code
  }
}

function openRouter(control: Control, client: HttpClient): UpnpRouter {
  const mappings: Mapping[] = []
  const refreshes = new Set<NodeJS.Timeout>()
  async function call(action: string, values: Readonly<Record<string, string | number>>): Promise<string> {
    const fields = Object.entries(values).map(([name, value]) => `<${name}>${value}</${name}>`)
    const soap = 'http://schemas.xmlsoap.org/soap'
    const body = `<?xml version="1.0"?>
<s:Envelope xmlns:s="${soap}/envelope/" s:encodingStyle="${soap}/encoding/">
<s:Body><u:${action} xmlns:u="${control.service}">${fields.join('')}</u:${action}></s:Body></s:Envelope>`
    const headers = {
      'content-type': 'text/xml; charset="utf-8"',
      soapaction: `"${control.service}#${action}"`,
    }
    const response = await client.request(control.url, { method: 'POST', headers, body, bytesMax, totalMs })
    const text = response.body?.toString('utf8') ?? ''
    if (response.status === 200) return text
    throw new Refused(Number(elementText(text, 'errorCode') ?? response.status))
  }
  const name = ({ port, protocol }: Mapping): Record<string, string | number> => ({
    NewRemoteHost: '',
    NewExternalPort: port,
    NewProtocol: protocol.toUpperCase(),
  })
  const add = (mapping: Mapping, host: string, seconds: number): Promise<string> =>
    call('AddPortMapping', {
      ...name(mapping),
      NewInternalPort: mapping.port,
      NewInternalClient: host,
      NewEnabled: 1,
      NewPortMappingDescription: 'inxt',
      NewLeaseDuration: seconds,
    })
  return {
    host: new URL(control.url).hostname,
    async externalIp() {
      const address = elementText(await call('GetExternalIPAddress', {}), 'NewExternalIPAddress') ?? ''
      return isIPv4(address) ? address : undefined
    },
    async map(port, host, { protocol }) {
      const mapping = { port, protocol }
      try {
        await add(mapping, host, leaseSeconds)
        // If one refresh fails, the next one comes before the lease ends.
        const refresh = setInterval(
          () => add(mapping, host, leaseSeconds).catch(() => {}),
          leaseSeconds * 400,
        )
        refreshes.add(refresh.unref())
      } catch (error) {
        if (!(error instanceof Refused && error.code === onlyPermanent)) throw error
        await add(mapping, host, 0)
      }
      mappings.push(mapping)
      return { externalPort: port }
    },
    async stop() {
      for (const refresh of refreshes) clearInterval(refresh)
      await Promise.allSettled(mappings.splice(0).map(mapping => call('DeletePortMapping', name(mapping))))
      client.close()
    },
  }
}

/** Returns the first router that answers at `localAddress` and can forward ports. */
export async function findUpnpRouter(
  localAddress: string,
  signal: AbortSignal,
): Promise<UpnpRouter | undefined> {
  const client = createHttpClient({ connectionsMax: 2 })
  for await (const location of search(localAddress, signal)) {
    const response = await client.request(location, { bytesMax, totalMs, signal }).catch(() => undefined)
    const control = controlOf(response?.body?.toString('utf8') ?? '', location)
    if (control !== undefined) return openRouter(control, client)
  }
  client.close()
  return undefined
}
