import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nameText } from '../../resolver/wire/name.ts'
import { systemNetwork } from './system-network.ts'

const installed = '# before: nameserver 192.168.7.1\nsearch lan\nnameserver 127.0.0.1\noptions edns0\n'
const routes = 'Iface\tDestination\tGateway\nwlan0\t00000000\t010AA8C0\t0003\n'

/** The keys are files, and programs with their first word. */
const rows: [what: string, platform: string, texts: Record<string, string>, expected: string][] = [
  [
    'systemd-resolved',
    'linux',
    {
      '/run/systemd/resolve/resolv.conf': 'nameserver 127.0.0.1\n',
      'resolvectl dns':
        'Global: 127.0.0.1:5300\nLink 2 (en0): 10.0.0.1\n   fe80::1%2\nLink 5 (tun0): 10.8.0.1#vpn\n',
      'resolvectl domain': 'Global: ~.\nLink 2 (en0): Fritz.Box\nLink 5 (tun0): ~corp.example ~.\n',
    },
    '10.0.0.1 fe80::1%en0 10.8.0.1; fritz.box.=10.0.0.1,fe80::1%en0; corp.example.=10.8.0.1 (VPN)',
  ],
  [
    'NetworkManager',
    'linux',
    {
      '/etc/resolv.conf': installed,
      'nmcli -t':
        'GENERAL.DEVICE:en0\nIP4.DNS[1]:10.1.0.1\nIP4.DOMAIN[1]:home\nIP6.DNS[1]:fd00\\:\\:7\n\n' +
        'GENERAL.DEVICE:wg0\nIP4.DNS[1]:10.8.0.1\nIP4.SEARCHES[1]:corp.example\n\nGENERAL.DEVICE:lo\n',
    },
    '10.1.0.1 fd00::7 10.8.0.1; home.=10.1.0.1,fd00::7; corp.example.=10.8.0.1 (VPN)',
  ],
  [
    'a DHCP client that wrote resolv.conf, without this machine itself',
    'linux',
    { '/etc/resolv.conf': 'search a.example bad..name # b\nnameserver 192.168.10.2\nnameserver 10.2.0.1\n' },
    '10.2.0.1; a.example.=10.2.0.1',
  ],
  [
    'the router, if the file still names the servers of another network',
    'linux',
    { '/etc/resolv.conf': installed, '/proc/net/route': routes },
    '192.168.10.1; lan.=192.168.10.1',
  ],
  [
    'macOS',
    'darwin',
    {
      'ipconfig getpacket': 'domain_name_server (ip_mult): {10.0.0.1, 10.0.0.2}\ndomain_name (string): lan\n',
      'scutil --dns':
        'resolver #1\n  nameserver[0] : 127.0.0.1\n\nresolver #2\n  domain   : corp.example\n' +
        '  nameserver[0] : 10.8.0.1\n  if_index : 18 (utun3)\n\nresolver #3\n  domain   : local\n',
    },
    '10.0.0.1 10.0.0.2 10.8.0.1; lan.=10.0.0.1,10.0.0.2; corp.example.=10.8.0.1 (VPN)',
  ],
  [
    'Windows',
    'win32',
    {
      'powershell.exe -NoProfile': JSON.stringify([
        { Description: 'Wi-Fi 6', DNSServerSearchOrder: ['10.0.0.1'], DNSDomain: null },
        { Description: 'WireGuard Tunnel', DNSServerSearchOrder: ['10.8.0.1'], DNSDomain: 'corp.example' },
        { Description: 'Bluetooth', DNSServerSearchOrder: null, DNSDomain: null },
      ]),
    },
    '10.0.0.1 10.8.0.1; corp.example.=10.8.0.1 (VPN)',
  ],
  ['nothing without a network', 'linux', {}, ''],
  ['nothing if PowerShell fails', 'win32', {}, ''],
]

for (const [what, platform, texts, expected] of rows) {
  test(`the DNS servers and domains of the network: ${what}`, async () => {
    const { servers, domains } = await systemNetwork({
      platform,
      interfaces: () => ({ en0: ['192.168.10.2'] }),
      textOf: async file => texts[file] ?? '',
      run: async (program, word) => texts[`${program} ${word}`] ?? '',
    }).read()
    const lines = domains.map(one => `${nameText(one.domain)}=${one.servers}${one.isVpn ? ' (VPN)' : ''}`)
    assert.equal([servers.join(' '), ...lines].join('; '), expected)
  })
}
