// The cache rules of a site's `_proxy.json`, and the dialogs that publish a changed file.

import type { ComponentChildren } from 'preact'
import { Check, Field, type FormValues } from '../controls/fields.tsx'
import { Card, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { skipTrialField, skipTrialInput, skipTrialOption } from '../sites/skip-trial.ts'
import {
  cacheRulesIn,
  effectsOf,
  fieldText,
  listOf,
  type RuleField,
  withCacheRule,
  withoutCacheRule,
} from './cache-rule-form.ts'
import { changedLines } from './origin-rules.ts'

export interface RulesFile {
  readonly name: string
  /** Text of `_proxy.json`. */
  readonly rules: string
  readonly digest: string
  readonly reload: () => void
}

interface ChangeProps {
  readonly file: RulesFile
  readonly label: string
  readonly title: string
  /** Returns the new text of the file. */
  readonly textOf: (values: FormValues) => string
  readonly children: ComponentChildren
}

export const newVersion = 'The change is published as a new version, so you can roll it back.'

export function ChangeRules({
  file: { name, rules, digest, reload },
  textOf,
  children,
  ...texts
}: ChangeProps) {
  return (
    <OperationButton
      {...texts}
      needs="publish"
      confirm="Publish"
      review={async (values, perform) => {
        const checked = await perform('origin.checkRules', { rules: textOf(values) })
        return checked && { difference: changedLines(rules, checked.rules), digest }
      }}
      subject={digest}
      onFailure={reload}
      operation="origin.change"
      input={(values, shown) => ({ site: name, rules: textOf(values), shown, ...skipTrialInput(values) })}
      command={values => ({
        command: 'proxy',
        arguments: [name],
        options: { rules: '-', ...skipTrialOption(values) },
      })}
      done="The rules are live."
    >
      {children}
      <Check {...skipTrialField} />
    </OperationButton>
  )
}

/** Without `file`, the rules cannot be changed here. */
export function CacheRules({ text, file }: { readonly text: string; readonly file: RulesFile | undefined }) {
  return (
    <Card
      class="wide"
      title="Cache rules"
      note="The first rule whose path matches applies."
      tools={file && <EditRule file={file} />}
    >
      <Table
        class="rows rules"
        heads={file ? ['Rule', 'Actions'] : ['Rule']}
        empty="Without a rule, the edges follow Cache-Control of the origin."
      >
        {cacheRulesIn(text).map((rule, index) => (
          // A dialog ends when another rule takes its place.
          <tr key={`${index} ${fieldText(rule, 'path')}`}>
            <td>
              <div class="source">
                <b>{listOf(rule['path']).join(', ')}</b>
              </div>
              <small class="source">{effectsOf(rule).join(' ')}</small>
            </td>
            {file && (
              <td class="actions">
                <EditRule file={file} index={index} />
                <ChangeRules
                  file={file}
                  label="Remove"
                  title={`Remove cache rule ${index + 1}`}
                  textOf={() => withoutCacheRule(text, index)}
                >
                  <p>{newVersion}</p>
                </ChangeRules>
              </td>
            )}
          </tr>
        ))}
      </Table>
    </Card>
  )
}

/** Without `index`, the dialog adds a rule. */
function EditRule({ file, index }: { readonly file: RulesFile; readonly index?: number }) {
  const all = cacheRulesIn(file.rules)
  const rule = all[index ?? -1] ?? {}
  const others = all.filter((_, i) => i !== index)
  const positions = [...others.map(other => `Before ${listOf(other['path']).join(', ')}`), 'Last']
  const field = (label: string, name: RuleField, hint: string, placeholder = '') => (
    <Field label={label} name={name} value={fieldText(rule, name)} hint={hint} placeholder={placeholder} />
  )
  const hasAny = (...names: RuleField[]): boolean => names.some(name => fieldText(rule, name) !== '')
  return (
    <ChangeRules
      file={file}
      label={index === undefined ? 'Add a cache rule' : 'Change'}
      title={index === undefined ? 'Add a cache rule' : `Change cache rule ${index + 1}`}
      textOf={values => withCacheRule(file.rules, index, values)}
    >
      <Field
        label="Paths"
        name="path"
        rows={2}
        value={fieldText(rule, 'path')}
        hint="One per line. /news/* is a folder, and /* the whole site."
        required
      />
      <div class="fields two">
        {field(
          'Cache for',
          'lifetime',
          'Such as 30s, 5m, 2h or 7d. Private responses are never cached.',
          'As the origin says',
        )}
        {field('Default lifetime', 'defaultLifetime', 'Applies only if the origin states none.')}
        {field(
          'Stale on errors',
          'staleOnError',
          'How long an expired response may replace an error. Set it only for public paths.',
          '1d',
        )}
      </div>
      <div>
        <Check name="bypass" label="Never cache these paths" isOn={hasAny('bypass')} />
        <Check name="ignoreReloads" label="Answer reloads from the cache" isOn={hasAny('ignoreReloads')} />
      </div>
      <details open={hasAny('bypassCookies', 'ignoreCookies', 'keyCookies', 'ignoreQuery', 'keyQuery')}>
        <summary>Cookies and query parameters</summary>
        <div class="fields two">
          {field('Bypass with cookies', 'bypassCookies', 'Such as wordpress_logged_in_*')}
          {field('Remove cookies', 'ignoreCookies', 'Such as consent theme_*')}
          {field('Vary by cookies', 'keyCookies', 'Each value is cached separately.')}
          {field('Remove parameters', 'ignoreQuery', 'Such as utm_* fbclid')}
          {field('Keep only parameters', 'keyQuery', 'Such as page sort')}
        </div>
      </details>
      {others.length > 0 && (
        <Field
          label="Position"
          name="position"
          value={index ?? 0}
          choices={positions.map((title, i) => [`${i}`, title])}
        />
      )}
      <p>{newVersion}</p>
    </ChangeRules>
  )
}
