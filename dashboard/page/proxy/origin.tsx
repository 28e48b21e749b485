// The server behind a site: its settings, its rules, and purging what the edges have cached of it.

import type { OriginSettings } from '../../../client/proxy/origin-settings.ts'
import type { Purged } from '../../../client/proxy/purge-site.ts'
import { Check, Field, type FormValues } from '../controls/fields.tsx'
import { Card, Facts } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Empty } from '../controls/states.tsx'
import { countText } from '../format-text.ts'
import { Targets } from '../sites/site-health.tsx'
import { isPublished, type SiteProps } from '../sites/site-state.tsx'
import { skipTrialField, skipTrialInput, skipTrialOption } from '../sites/skip-trial.ts'
import { ReadCard, useOperation } from '../wallet/use-operation.tsx'
import { CacheRules, ChangeRules, newVersion, type RulesFile } from './cache-rules.tsx'
import { changedLines, readFields, withFields } from './origin-rules.ts'

type EditProps = OriginSettings & RulesFile

const linesOf = (text = ''): string[] =>
  text
    .split(/\n|,\s+/)
    .map(line => line.trim())
    .filter(Boolean)

export function Origin({ site }: SiteProps) {
  const { name } = site
  const settings = useOperation('origin.read', { site: name })
  const found = settings.result
  const props = found?.isEditable ? { ...found, name, reload: settings.reload } : undefined
  const note =
    found &&
    found.origins.length > 0 &&
    !found.isEditable &&
    'The site has files too, so you change these settings in its folder.'
  return (
    <>
      <ReadCard
        title="Origin"
        note={note}
        tools={props?.origins.length === 1 && <EditOrigin {...props} />}
        of={settings}
        what="settings"
      >
        {({ origins, rules }) =>
          origins.length === 0 ? (
            <Empty title="This site has no origin">
              <p>The edges can forward all its requests to a server of yours, and cache the responses.</p>
              <ConnectServer site={site} />
            </Empty>
          ) : (
            origins.map(origin => <OriginFacts key={origin} origin={origin} rules={rules} />)
          )
        }
      </ReadCard>
      <Targets matches={target => target.kind === 'origin' && target.site === name} />
      {found && found.origins.length > 0 && (
        <>
          <Card
            class="wide"
            title="Purge"
            note="The edges drop cached responses, and ask the origin again."
            tools={<Purge name={name} />}
          />
          <OnChange reload={settings.reload}>
            <CacheRules text={found.rules} file={props} />
          </OnChange>
          <Card
            class="wide"
            title="_proxy.json"
            note="This public file has the settings above, and access rules."
            tools={
              props && (
                <OnChange reload={settings.reload}>
                  <EditFile {...props} />
                </OnChange>
              )
            }
          >
            {found.rules === '' ? (
              <p class="none">The site has no such file.</p>
            ) : (
              <pre class="file">{found.rules}</pre>
            )}
          </Card>
        </>
      )}
    </>
  )
}

function OriginFacts({ origin, rules }: { readonly origin: string; readonly rules: string }) {
  const { host, fallbacks, healthPath, concurrency, http2, shield, httpsOnly } = readFields(rules, origin)
  const hostText = ['', 'visitor'].includes(host)
    ? 'That of the visitor'
    : host === 'origin'
      ? 'Its own'
      : host
  return (
    <Facts
      rows={[
        ['Server', <code key="server">{origin}</code>],
        ['Host header', hostText],
        ['Fallbacks', fallbacks || 'None'],
        healthPath !== '' && ['Health check', healthPath],
        ['Concurrent requests', concurrency ? `Up to ${concurrency} from each edge` : 'Automatic'],
        ['Protocol', http2 ? 'HTTP/2' : 'HTTP/1.1'],
        ['Shield', shield ? 'One edge fetches for all others' : 'Off'],
        ['Visitors', httpsOnly ? 'Redirected to HTTPS' : 'HTTP and HTTPS'],
      ]}
    />
  )
}

function EditOrigin({ name, origins: [origin = ''], rules, digest, reload }: EditProps) {
  const fields = readFields(rules, origin)
  const changeOf = ({
    url = '',
    host = '',
    fallbacks = '',
    healthPath = '',
    concurrency = '',
    ...boxes
  }: FormValues) => ({
    url: url.trim() === origin ? undefined : url.trim(),
    text: withFields(rules, origin, {
      host: host.trim(),
      fallbacks: fallbacks.trim(),
      healthPath: healthPath.trim(),
      concurrency: concurrency.trim(),
      http2: 'http2' in boxes,
      shield: 'shield' in boxes,
      httpsOnly: 'httpsOnly' in boxes,
    }),
  })
  return (
    <OperationButton
      needs="publish"
      label="Edit"
      title="Edit the origin"
      confirm="Publish"
      review={values => {
        const { url, text } = changeOf(values)
        const moved = url === undefined ? [] : [`- ${origin}`, `+ ${url}`]
        return { difference: [...moved, ...changedLines(rules, text)], digest }
      }}
      onFailure={reload}
      operation="origin.change"
      input={(values, shown) => {
        const { url, text } = changeOf(values)
        return { site: name, url, rules: text === rules ? undefined : text, shown, ...skipTrialInput(values) }
      }}
      command={values => {
        const { url, text } = changeOf(values)
        return {
          command: 'proxy',
          arguments: [name],
          options: { url, rules: text === rules ? undefined : '-', ...skipTrialOption(values) },
        }
      }}
      done="The settings are live."
    >
      <p>{newVersion}</p>
      <Field label="Server" name="url" value={origin} required />
      <div class="fields">
        <Field
          label="Host header"
          name="host"
          value={fields.host}
          placeholder="visitor"
          hint="visitor, origin, or a name"
        />
        <Field label="Health check" name="healthPath" value={fields.healthPath} placeholder="/health" />
      </div>
      <Field
        label="Fallbacks"
        name="fallbacks"
        value={fields.fallbacks}
        hint="These servers answer while the first one fails."
      />
      <Field
        label="Concurrent requests"
        name="concurrency"
        value={fields.concurrency}
        placeholder="automatic"
        hint="Each edge sends at most this many at once. Long polls count too."
      />
      <div>
        <Check name="http2" label="Speak HTTP/2 to the server" isOn={fields.http2} />
        <Check name="shield" label="Let one edge fetch for all others" isOn={fields.shield} />
        <Check name="httpsOnly" label="Redirect visitors to HTTPS" isOn={fields.httpsOnly} />
        <Check {...skipTrialField} />
      </div>
    </OperationButton>
  )
}

function EditFile(file: RulesFile) {
  return (
    <ChangeRules file={file} label="Edit the file" title="Edit _proxy.json" textOf={({ text = '' }) => text}>
      <p>{newVersion} Anyone can read the file, so name secrets in it and never write their values.</p>
      <Field label="Rules" name="text" rows={14} value={file.rules || '{}'} required />
    </ChangeRules>
  )
}

function purged({ confirmed, unconfirmed, offline }: Purged) {
  const away = [...unconfirmed, ...offline]
  return (
    <>
      <p>Purged at {countText(confirmed.length, 'edge')}.</p>
      {away.length > 0 && (
        <p class="notice">These edges did not answer, and catch up when they are back: {away.join(', ')}</p>
      )}
    </>
  )
}

function Purge({ name }: { readonly name: string }) {
  return (
    <>
      <OperationButton
        needs="purge"
        label="Purge some"
        title="Purge some responses"
        confirm="Purge"
        operation="origin.purge"
        input={({ urls, prefixes, tags }) => ({
          site: name,
          urls: linesOf(urls),
          prefixes: linesOf(prefixes),
          tags: linesOf(tags),
        })}
        command={({ urls, prefixes, tags }) => ({
          command: 'purge',
          arguments: [name, ...linesOf(urls)],
          options: { prefix: linesOf(prefixes), tag: linesOf(tags) },
        })}
        done={purged}
      >
        <p>Write one per line. A path without a query stands for all its queries.</p>
        <Field label="Paths or URLs" name="urls" rows={3} placeholder="/news" />
        <Field label="Prefixes" name="prefixes" rows={2} placeholder="/blog/" />
        <Field
          label="Tags"
          name="tags"
          rows={2}
          hint="Your server sets them in Cache-Tag or Surrogate-Key."
        />
      </OperationButton>
      <OperationButton
        needs="purge"
        label="Purge everything"
        title={`Purge everything of ${name}`}
        confirm="Purge"
        isDangerous
        operation="origin.purge"
        input={() => ({ site: name, all: true })}
        command={() => ({ command: 'purge', arguments: [name], options: { all: true } })}
        done={purged}
      >
        <p>
          All edges drop all cached responses of this site. Your server gets every request until the caches
          are full again.
        </p>
      </OperationButton>
    </>
  )
}

/** Without a site, the dialog asks for a name, and never replaces what that name shows. */
export function ConnectServer({ site }: Partial<Pick<SiteProps, 'site'>>) {
  const isReplaced = site !== undefined && isPublished(site)
  return (
    <OperationButton
      needs="publish"
      label="Connect a server"
      title="Connect an existing server"
      confirm="Connect"
      isDangerous={isReplaced}
      operation="origin.connect"
      shown={site ?? null}
      input={({ name = site?.name ?? '', url = '', host, ...values }) => ({
        site: name.trim().toLowerCase(),
        origin: url.trim(),
        host: host || undefined,
        replace: isReplaced,
        ...skipTrialInput(values),
      })}
      command={({ name = site?.name ?? '', url = '', host, ...values }) => ({
        command: 'proxy',
        arguments: [name.trim().toLowerCase(), url.trim()],
        options: { host: host || undefined, replace: isReplaced, ...skipTrialOption(values) },
      })}
      done={({ name }) => (
        <p>
          <a href={`#sites/${name}/origin`}>{name}</a> comes from your server now.
        </p>
      )}
    >
      <p>
        The edges forward every request of the site to this server.
        {isReplaced && ' Its current files, functions and rule files go offline. You can roll that back.'}
      </p>
      {!site && <Field label="Name of the site" name="name" required />}
      <Field label="Server" name="url" placeholder="https://origin.example.com" required />
      <Field
        label="Host header"
        name="host"
        placeholder="visitor"
        hint="The server gets the host that the visitor asked for. Write origin for its own."
      />
      {isReplaced && <Check {...skipTrialField} />}
    </OperationButton>
  )
}
