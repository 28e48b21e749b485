import assert from 'node:assert/strict'
import { test } from 'node:test'
import { settingsFrom } from '../../../config/merge-settings.ts'
import { checkFirewall } from './check-firewall.ts'

const values = {
  'edge.address': '203.0.113.1',
  'dns.port': 53,
  'http.port': 80,
  'http.tlsPort': 443,
  'overlay.port': 4001,
}

/** `outputs` are keyed by the last argument. */
async function advice(outputs: Record<string, string>, more = {}): Promise<string> {
  const settings = settingsFrom([{ source: 'test', values: { ...values, ...more } }])
  const results = await checkFirewall(settings, async (...words) => outputs[words.at(-1)!] ?? '')
  return results.map(({ state, hint }) => hint?.split('`')[1] ?? state).join()
}

test('the command for ufw opens exactly the closed ports', async () => {
  const ufw = (policy: string, ...rules: string[]) => ({
    verbose: ['Status: active', `Default: ${policy} (incoming), allow (outgoing)`, ...rules].join('\n'),
  })
  const all = 'sudo ufw allow 53,80,443,4001/tcp && sudo ufw allow 53,4001/udp'
  const open = [
    '53 (DNS)  ALLOW IN  Anywhere',
    '80,443/tcp (Nginx Full)  ALLOW IN  Anywhere  # web',
    '4000:4010  ALLOW IN  203.0.113.0/24',
  ]
  assert.equal(await advice({ verbose: 'Status: inactive' }), '')
  assert.equal(await advice(ufw('allow')), 'ok')
  assert.equal(await advice(ufw('deny', '22/tcp  LIMIT IN  Anywhere', '53  ALLOW OUT  Anywhere')), all)
  assert.equal(
    await advice(ufw('deny', 'Anywhere on vpn9  ALLOW IN  Anywhere', 'Anywhere  ALLOW IN  10.0.0.1')),
    all,
  )
  assert.equal(await advice(ufw('deny', 'Anywhere  REJECT IN  192.0.2.7', ...open)), 'ok')
  assert.equal(await advice(ufw('deny', '80  DENY IN  Anywhere', ...open)), 'sudo ufw prepend allow 80/tcp')
  assert.equal(
    await advice(ufw('deny', ...open, '53 (v6)  ALLOW IN  Anywhere (v6)'), { 'edge.ipv6': '2001:db8::1' }),
    'sudo ufw allow 80,443/tcp',
  )
})

test('rules that root cannot read are not checked, and a missing firewall adds no line', async () => {
  const settings = settingsFrom([{ source: 'test', values }])
  const outputs: Record<string, string> = {
    '--state': 'running',
    '--list-all': 'public\n  services: dns',
  }
  for (const failing of ['verbose', '--state', '--list-all', '--info-service=dns']) {
    const read = async (...words: string[]) =>
      words.includes(failing) ? undefined : (outputs[words.at(-1)!] ?? '')
    const unchecked = async (mayRead: boolean) =>
      (await checkFirewall(settings, read, mayRead)).filter(({ isUnchecked }) => isUnchecked).length
    assert.deepEqual([await unchecked(true), await unchecked(false)], [1, 0], failing)
  }
  assert.deepEqual(await checkFirewall(settings, async () => '', true), [])
})

test('services, ports and rich rules of firewalld count', async () => {
  const outputs = {
    '--state': 'running',
    '--get-default-zone': 'public',
    '--info-service=dns': 'dns\n  ports: 53/tcp 53/udp\n  source-ports: 4001/udp',
    '--list-all':
      'public\n  target: default\n  services: dns\n  ports: 80-443/tcp\n  rich rules:\n' +
      '\trule port port="4001" protocol="tcp" accept',
  }
  assert.equal(
    await advice(outputs),
    'sudo firewall-cmd --permanent --zone=public --add-port=4001/udp && sudo firewall-cmd --reload',
  )
  assert.equal(await advice({ ...outputs, '--list-all': 'trusted\n  target: ACCEPT' }), 'ok')
})

test('plain iptables rules count in their order, also in other chains', async () => {
  const rules = (...lines: string[]) => ({ '-S': lines.join('\n') })
  const udp = 'sudo iptables -I INPUT -p udp -m multiport --dports 53,4001 -j ACCEPT'
  const closed = `${udp} && sudo netfilter-persistent save`
  const tcp = '-p tcp -m multiport --dports 53:443,4001 -m comment --comment "web -s" -j ACCEPT'
  const accepting = '-P INPUT ACCEPT'
  assert.equal(await advice(rules(accepting, '-P FORWARD DROP', '-A DOCKER -j DROP')), '')
  assert.equal(await advice(rules(accepting, '-A INPUT -s 192.0.2.7/32 -j DROP')), 'ok')
  assert.equal(await advice(rules(accepting, '-A INPUT -m conntrack --ctstate INVALID -j DROP')), 'ok')
  assert.equal(await advice(rules(accepting, '-A INPUT -p udp -j DROP', '-A INPUT -j ACCEPT')), closed)
  assert.equal(await advice(rules('-P INPUT DROP', '-A INPUT -j web', `-A web ${tcp}`)), closed)
  const active = { verbose: 'Status: active\nDefault: allow (incoming)' }
  assert.equal(await advice({ ...rules('-P INPUT DROP'), ...active }), 'ok')
})
