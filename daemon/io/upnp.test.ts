import assert from 'node:assert/strict'
import { test } from 'node:test'
import { controlOf, locationOf } from './upnp.ts'

const location = 'http://192.168.0.1:5000/igd/device.xml'
const type = (name: string): string => `urn:schemas-upnp-org:service:${name}`
const service = (name: string, url: string): string =>
  `<service>\n <serviceType>${type(name)}</serviceType>\n <controlURL> ${url} </controlURL></service>`
const device = (...services: string[]): string => `<root><device>${services.join('')}</device></root>`

test('the control address is that of the service that forwards ports', () => {
  const layer = service('Layer3Forwarding:1', '/forwarding')
  for (const [description, expected] of [
    [device(layer, service('WANIPConnection:1', '/ip')), 'http://192.168.0.1:5000/ip'],
    [device(layer, service('WANIPConnection:2', 'ip')), 'http://192.168.0.1:5000/igd/ip'],
    [device(service('WANPPPConnection:1', 'http://192.168.0.1:80/ppp')), 'http://192.168.0.1/ppp'],
    [
      `<URLBase>http://192.168.0.1:81/</URLBase>${device(service('WANIPConnection:1', 'ip'))}`,
      'http://192.168.0.1:81/ip',
    ],
    [device(layer), undefined],
    // The edge must send requests to no machine but the router.
    [device(service('WANIPConnection:1', 'http://192.168.0.2/ip')), undefined],
    [`<URLBase>http://192.168.0.2/</URLBase>${device(service('WANIPConnection:1', 'ip'))}`, undefined],
    ['', undefined],
  ] as const)
    assert.equal(controlOf(description, location)?.url, expected)
})

test('a response to the search counts if it names a router at the address of its sender', () => {
  const response = (st: string, where = location, status = '200 OK'): string =>
    [`HTTP/1.1 ${status}`, 'EXT:', `Location: ${where}`, `ST: ${st}`, '', ''].join('\r\n')
  const router = 'urn:schemas-upnp-org:device:InternetGatewayDevice:1'
  for (const [text, expected] of [
    [response(router), location],
    [response(router.replace(/1$/, '2')), location],
    [response('urn:schemas-upnp-org:device:MediaServer:1'), undefined],
    [response(router, 'http://192.168.0.2/device.xml'), undefined],
    [response(router, 'file:///etc/passwd'), undefined],
    [response(router, location, '404 Not Found'), undefined],
    ['', undefined],
  ] as const)
    assert.equal(locationOf(text, '192.168.0.1'), expected)
})
