// A home router with UPnP (Internet Gateway Device 1) that a test starts in a network namespace:
//
//   node test/e2e/upnp-router.ts ADDRESS EXTERNAL-ADDRESS
//
// It answers searches (SSDP), describes itself, and forwards every port but 80, which it keeps for its own page. Its
// mappings never end, as with many old routers. It prints each mapping and each removal.

import { createSocket } from 'node:dgram'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

const [address = '', external = ''] = process.argv.slice(2)
const httpPort = 5000
const device = 'urn:schemas-upnp-org:device:InternetGatewayDevice:1'
const service = 'urn:schemas-upnp-org:service:WANIPConnection:1'
const name = 'uuid:00000000-0000-0000-0000-000000000001'

const socket = createSocket({ type: 'udp4', reuseAddr: true })
socket.on('message', (message, from) => {
  if (!`${message}`.startsWith('M-SEARCH') || !`${message}`.includes(device)) return
  const fields = [
    'HTTP/1.1 200 OK',
    'CACHE-CONTROL: max-age=1800',
    'EXT:',
    'SERVER: test/1 UPnP/1.1 test/1',
    `LOCATION: http://${address}:${httpPort}/device.xml`,
    `ST: ${device}`,
    `USN: ${name}::${device}`,
  ]
  socket.send(`${fields.join('\r\n')}\r\n\r\n`, from.port, from.address)
})
socket.bind(1900, () => socket.addMembership('239.255.255.250', address))

const description = `<?xml version="1.0"?>
<root xmlns="urn:schemas-upnp-org:device-1-0"><specVersion><major>1</major><minor>1</minor></specVersion>
<device><deviceType>${device}</deviceType><friendlyName>router</friendlyName><UDN>${name}</UDN>
<serviceList><service><serviceType>${service}</serviceType><serviceId>urn:upnp-org:serviceId:WANIPConn1</serviceId>
<SCPDURL>/service.xml</SCPDURL><controlURL>/control</controlURL></service></serviceList></device></root>`

const server = createServer(async (request, response) => {
  response.setHeader('content-type', 'text/xml; charset="utf-8"')
  if (request.method === 'GET') return void response.end(description)
  const body = await text(request)
  const value = (field: string): string => new RegExp(`<${field}>(.*?)<`).exec(body)?.[1] ?? ''
  const [, action = ''] = /#(\w+)/.exec(`${request.headers['soapaction']}`) ?? []
  const refuse = (code: number): void => {
    response.statusCode = 500
    response.end(`<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body><s:Fault><detail>
<UPnPError xmlns="urn:schemas-upnp-org:control-1-0"><errorCode>${code}</errorCode></UPnPError>
</detail></s:Fault></s:Body></s:Envelope>`)
  }
  let result = ''
  if (action === 'GetExternalIPAddress') result = `<NewExternalIPAddress>${external}</NewExternalIPAddress>`
  else if (action === 'AddPortMapping') {
    if (value('NewExternalPort') === '80') return refuse(718)
    if (value('NewLeaseDuration') !== '0') return refuse(725)
    const inside = `${value('NewInternalClient')}:${value('NewInternalPort')}`
    console.log(value('NewProtocol'), inside, value('NewExternalPort'))
  } else if (action === 'DeletePortMapping')
    console.log('removed', value('NewProtocol'), value('NewExternalPort'))
  else return refuse(401)
  response.end(`<?xml version="1.0"?>
<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Body>
<u:${action}Response xmlns:u="${service}">${result}</u:${action}Response></s:Body></s:Envelope>`)
})
server.listen(httpPort, address, () => console.log('ready'))
