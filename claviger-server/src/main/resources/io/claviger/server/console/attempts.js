// The failed attempts that claviger run has kept, on the job's page.
import {when} from './parts.js';
import {html} from './preact.js';
import {count, shown} from './text.js';

/** A long text is scrolled to its end, where the cause is. */
const Output = ({text}) => html`<pre><code>${text.split('\n').map(line => [shown(line.replaceAll('\t', '    ')), '\n'])}</code></pre>`;

const Attempt = ({attempt, isNewest}) => html`<details open=${isNewest}>
  <summary><span>${shown(attempt.host)}: <span class="bad">${attempt.ended}</span></span>
    <span class="dim">, attempt ${count(attempt.attempt)} of ${shown(attempt.key)}, ${when(attempt.time_millis)}</span>
    ${attempt.reason && html`<div>${shown(attempt.reason)}</div>`}</summary>
  ${attempt.output ? html`<${Output} text=${attempt.output} />`
    : html`<p class="note">(${attempt.missing_output ?? 'no output'})</p>`}</details>`;

const identity = attempt => JSON.stringify([attempt.key, attempt.attempt, attempt.time_millis]);

export const FailedAttempts = ({attempts = []}) => attempts.length > 0 && html`<section class="attempts"><h2>Failed attempts</h2>
  ${attempts.map((attempt, i) => html`<${Attempt} key=${identity(attempt)} attempt=${attempt} isNewest=${i === 0} />`)}</section>`;
