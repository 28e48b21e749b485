// The servers that answer for other names: their state, and a form that tests new ones before it saves them.

import { useState } from 'preact/hooks'
import type { ResolverStatus } from '../../../local-resolver/api/status.ts'
import { Problem } from '../controls/states.tsx'
import { msText } from '../format-text.ts'
import { useSettings } from './lists.tsx'
import { linesIn, onForm, useChange, useDraft, usePage } from './page-state.tsx'

type Reports = ResolverStatus['forwarders']

/** With its addresses, a forwarder works before any name can be looked up. */
const withAddresses = (host: string, ...addresses: string[]): string[] =>
  addresses.map(address => `https://${address}/dns-query#${host}`)

const choices: Readonly<Record<string, readonly string[]>> = {
  'Root servers (no forwarder)': [],
  'Quad9, blocks malware': withAddresses('dns.quad9.net', '9.9.9.9', '149.112.112.112'),
  Cloudflare: withAddresses('cloudflare-dns.com', '1.1.1.1', '1.0.0.1'),
  'Cloudflare, blocks malware and adult sites': withAddresses(
    'family.cloudflare-dns.com',
    '1.1.1.3',
    '1.0.0.3',
  ),
  Google: withAddresses('dns.google', '8.8.8.8', '8.8.4.4'),
  'unbound on this machine': ['127.0.0.1:5335'],
}

/** Matches `lan=…`, `[/lan/]…` and `/lan/192…`. A choice keeps these lines. */
const forOneDomain = /^([^=/:]+=|\[\/|\/.+\/(\d+\.\d|[\da-f]*:))/i

export function Forwarders() {
  const { forwarders, route } = usePage().status
  const { answer: settings, problem, retry } = useSettings()
  if (settings === undefined) return <Problem text={problem} retry={retry} />
  const hasForwarder = forwarders.some(({ domain, isFallback }) => domain === '' && !isFallback)
  return (
    <div class="grid">
      <ForwarderForm saved={settings.forward} />
      <section>
        <h2>In use</h2>
        {route.kind === 'forwarder' && <p class="soft breaks">{route.text.replaceAll('`', '')}</p>}
        {!hasForwarder && (
          <p class="soft">
            Without a forwarder, the resolver asks the root servers and the servers of each domain.
          </p>
        )}
        {forwarders.length > 0 && <ReportTable reports={forwarders} untested="not asked yet" />}
        {hasForwarder && forwarders.some(({ isFallback }) => isFallback) && (
          <p class="soft">
            While the forwarders fail, the fallback answers, without their filters. To prevent that, remove{' '}
            <code>fallback</code> from the configuration file.
          </p>
        )}
        {route.localDomains.map(({ domain, servers }) => (
          <p key={domain} class="soft breaks">
            Local names such as those of {domain} go to {servers.join(', ')}.
          </p>
        ))}
      </section>
    </div>
  )
}

function ForwarderForm({ saved }: { readonly saved: readonly string[] }) {
  const change = useChange()
  const [typed, setTyped] = useDraft<{ text: string; basedOn: readonly string[] }>('forward')
  const [tested, setTested] = useState<Reports>()
  const [isSaved, setSaved] = useState(false)
  const { text, basedOn } = typed ?? { text: saved.join('\n'), basedOn: saved }
  const forward = linesIn(text)
  const forAll = forward.filter(line => !forOneDomain.test(line)).join()
  const chosen = Object.keys(choices).find(title => choices[title]!.join() === forAll) ?? ''
  const edit = (changed: string): void => {
    setTyped({ text: changed, basedOn })
    setTested(undefined)
    setSaved(false)
  }
  const choose = (title: string): void =>
    edit([...(choices[title] ?? []), ...forward.filter(line => forOneDomain.test(line))].join('\n'))
  const save = async (): Promise<void> => {
    if ((await change.run('/settings', { forward, expected: { forward: basedOn } })) === undefined) return
    setTyped(undefined)
    setTested(undefined)
    setSaved(true)
  }
  const testAndSave = onForm(async () => {
    setTested(undefined)
    setSaved(false)
    const answer = await change.run<{ forwarders: Reports }>('/forwarders/test', { forward })
    if (answer === undefined) return
    if (answer.forwarders.every(({ problem }) => problem === null)) await save()
    else setTested(answer.forwarders)
  })
  return (
    <section>
      <h2>Forwarders</h2>
      <form onSubmit={testAndSave}>
        <label class="fills">
          Resolve names by
          <select
            value={chosen}
            disabled={change.isRunning}
            onChange={event => choose(event.currentTarget.value)}
          >
            {Object.keys(choices).map(title => (
              <option key={title} value={title}>
                {title}
              </option>
            ))}
            <option value="" disabled>
              Your own lines
            </option>
          </select>
        </label>
        <label class="lines">
          One forwarder a line
          <textarea
            rows={6}
            placeholder={'tls://dns.quad9.net\nlan=192.168.1.1'}
            spellcheck={false}
            readOnly={change.isRunning}
            value={text}
            onInput={event => edit(event.currentTarget.value)}
          />
        </label>
        <button type="submit" class="main" disabled={change.isRunning}>
          {change.isRunning ? 'Testing…' : 'Test and save'}
        </button>
        {tested && (
          <button type="button" disabled={change.isRunning} onClick={save}>
            Save anyway
          </button>
        )}
        {isSaved && <span class="good">Saved and applied.</span>}
      </form>
      <Problem text={change.problem} />
      {tested && (
        <>
          <Problem text="Nothing was saved, because the test failed." />
          <ReportTable reports={tested} untested="answers" />
        </>
      )}
      <p class="soft">
        Write an address, <code>tls://HOST</code> or <code>https://HOST/dns-query</code>. With{' '}
        <code>lan=192.168.1.1</code>, a server answers for one domain only. The notations of Pi-hole, AdGuard
        Home and unbound work too.
      </p>
    </section>
  )
}

/** `untested` is the state of a server without a problem or a time. */
function ReportTable({ reports, untested }: { readonly reports: Reports; readonly untested: string }) {
  return (
    <table>
      <thead>
        <tr>
          <th>Server</th>
          <th>State</th>
        </tr>
      </thead>
      <tbody>
        {reports.map(({ forwarder, domain, isFallback, problem, ms }) => (
          <tr key={`${forwarder} ${domain} ${isFallback}`}>
            <td class="breaks">
              {forwarder || 'The root servers'}{' '}
              <span class="soft">{isFallback ? 'fallback' : domain && `for ${domain}`}</span>
            </td>
            {problem === null ? (
              <td class={ms === null ? 'soft' : 'good'}>
                {ms === null ? untested : `answers in ${msText(ms)}`}
              </td>
            ) : (
              <td class="bad breaks">{problem}</td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  )
}
