// The dialog for a new rule of a site.

import { useState } from 'preact/hooks'
import type { RuleSuggestion } from '../../../client/request-log/suggest-rule.ts'
import type { ConditionFlag, RuleAction } from '../../../edge/rules/site-rule.ts'
import { Check, Field, type FormValues } from '../controls/fields.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { countText } from '../format-text.ts'
import { skipTrialField } from '../sites/skip-trial.ts'
import { CountrySource } from '../usage/country-source.tsx'
import { ruleCommand, ruleInput } from './rule-form.ts'

const actions: Record<RuleAction, string> = {
  block: 'Block',
  password: 'Ask for a password',
  maintenance: 'Show a maintenance page',
  limit: 'Limit the rate, or ban',
  redirect: 'Redirect',
  auth: 'Ask another service (forward auth)',
  allow: 'Allow, despite other rules',
}
const durations = {
  '': 'Never',
  '1h': 'In an hour',
  '6h': 'In 6 hours',
  '1d': 'In a day',
  '7d': 'In a week',
  '30d': 'In 30 days',
}
const bans = {
  '': 'No ban',
  '10m': 'For 10 minutes',
  '1h': 'For an hour',
  '1d': 'For a day',
  '7d': 'For a week',
}
const sessions = {
  '': 'The browser’s dialog (Basic authentication)',
  '1h': 'A form, valid for an hour',
  '1d': 'A form, valid for a day',
  '7d': 'A form, valid for a week',
  '30d': 'A form, valid for 30 days',
}
const skipped = {
  'block,limit': 'Blocks and rate limits',
  maintenance: 'Maintenance pages',
  'password,auth': 'Passwords and forward auth',
  'block,limit,maintenance,password,auth': 'All of these',
}
const statuses = {
  301: '301, permanent',
  302: '302, temporary',
  307: '307, temporary, keeps the method',
  308: '308, permanent, keeps the method',
}

type ListTexts = readonly [label: string, example: string]
const conditions: Record<ConditionFlag, ListTexts> = {
  path: ['Paths', '/admin/*'],
  address: ['Addresses', '192.0.2.0/24'],
  'user-agent': ['User agents', 'GPTBot. A part of the text is enough.'],
  host: ['Hosts', '*.example.com'],
  query: ['Query parameters', 'do=login'],
  method: ['Methods', 'POST'],
  country: ['Countries', 'DE'],
  header: ['Header fields', 'Name: value'],
}
const exceptions: Record<`except-${ConditionFlag}`, ListTexts> = {
  'except-path': ['Except paths', '/health'],
  'except-address': ['Except addresses', '192.0.2.7'],
  'except-host': ['Except hosts', 'www.example.com'],
  'except-country': ['Except countries', 'DE'],
  'except-query': ['Except query parameters', 'format=rss'],
  'except-method': ['Except methods', 'GET'],
  'except-user-agent': ['Except user agents', 'Googlebot'],
  'except-header': ['Except header fields', 'Referer: https://example.com/*'],
}

interface AddRuleProps {
  readonly name: string
  readonly suggestion?: RuleSuggestion
}

export function AddRule({ name, suggestion }: AddRuleProps) {
  const { action = 'block', rate, flag = '', value, expires } = suggestion ?? {}
  return (
    <OperationButton
      needs="manage"
      label={suggestion ? (action === 'block' ? 'Block' : 'Limit') : 'Add a rule'}
      class={suggestion ? 'small' : 'main'}
      title={`Add a rule to ${name}`}
      confirm="Add the rule"
      operation="rule.add"
      shown={null}
      input={values => ruleInput(name, values)}
      command={values => ruleCommand(name, values)}
      done={({ edges }) => `The rule is active on ${countText(edges.length, 'edge')}.`}
    >
      <RuleFields given={{ action, rate, expires, [flag]: value }} />
    </OperationButton>
  )
}

function RuleFields({ given }: { readonly given: FormValues }) {
  const [action, setAction] = useState(given['action'] as RuleAction)
  const lists = (fields: Record<string, ListTexts>) =>
    Object.entries(fields).map(([name, [label, example]]) => (
      <Field key={name} label={label} name={name} rows={2} value={given[name]} hint={`Such as ${example}`} />
    ))
  const { path, address, 'user-agent': agent, ...others } = conditions
  return (
    <>
      <div onChange={({ target }) => setAction((target as HTMLSelectElement).value as RuleAction)}>
        <Field label="Action" name="action" choices={Object.entries(actions)} value={action} />
      </div>
      <ActionFields key={action} action={action} rate={given['rate']} />
      <p class="soft">
        A request must match each field that you fill in. Write one value per line. With all fields empty, the
        rule is for the whole site.
      </p>
      <div class="fields">{lists({ path, address })}</div>
      {lists({ 'user-agent': agent })}
      <details>
        <summary>More conditions</summary>
        <div class="fields two">{lists(others)}</div>
        <CountrySource />
      </details>
      <details>
        <summary>Exceptions</summary>
        <div class="fields two">{lists(exceptions)}</div>
      </details>
      <div class="fields">
        <Field label="Expires" name="expires" choices={Object.entries(durations)} value={given['expires']} />
        <Field label="Note" name="note" />
      </div>
      <Check {...skipTrialField} />
    </>
  )
}

function ActionFields({ action, rate }: { readonly action: RuleAction; readonly rate: string | undefined }) {
  switch (action) {
    case 'block':
      return null
    case 'allow':
      return <Field label="Rules to skip" name="skip" choices={Object.entries(skipped)} />
    case 'limit':
      return (
        <>
          <Field
            label="Rate"
            name="value"
            value={rate}
            hint="Such as 10/s or 30/min, for each visitor at each edge"
            required
          />
          <div class="fields">
            <Field
              label="Ban"
              name="ban"
              choices={Object.entries(bans)}
              hint="From the whole site, above that rate"
            />
            <Field
              label="Statuses to count"
              name="count-status"
              hint="For a ban after errors, such as 404 or 4xx"
            />
          </div>
        </>
      )
    case 'maintenance':
      return (
        <Field
          label="Page"
          name="html"
          rows={3}
          hint="HTML, sent with status 503. Leave it empty for a standard page."
        />
      )
    case 'password':
      return (
        <>
          <Field
            label="Password"
            name="password"
            type="password"
            hint="Write user:password to require a user name too."
            required
          />
          <Field
            label="Ask with"
            name="session"
            choices={Object.entries(sessions)}
            hint="A form sets a cookie, so the application’s own Authorization header passes."
          />
          <Check name="copies" label="Continue even if only one edge stores the password" />
        </>
      )
    case 'redirect':
      return (
        <>
          <div class="fields">
            <Field label="Target" name="value" hint="A URL or a path" required />
            <Field label="Status" name="status" choices={Object.entries(statuses)} value={302} />
          </div>
          <Check name="keep-path" label="Append the path and query of the request" />
        </>
      )
    case 'auth':
      return (
        <div class="fields two">
          <Field label="Service" name="value" hint="A URL, or app:NAME/PATH" required />
          <Field label="Header fields to copy" name="copy-header" hint="Such as Remote-User" />
          <Field label="Path of the service" name="service-path" hint="Such as /oauth2/" />
          <Field label="Sign-in page" name="sign-in" hint="Such as /oauth2/start?rd=" />
        </div>
      )
  }
}
