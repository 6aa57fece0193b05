// Time zones, from the data of Intl. Times are milliseconds since 1970.
import * as check from './check';
import { DAY_MS } from './clock';
import { quote } from './messages';

function formatOf(zone: string): Intl.DateTimeFormat | undefined {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone: zone === 'Z' ? 'UTC' : zone, timeZoneName: 'longOffset' });
  } catch {
    return undefined;
  }
}

export class Zone {
  /** Without a format, it is the zone of the process. The name is empty if that has none. */
  private constructor(
    readonly name: string,
    private readonly format?: Intl.DateTimeFormat,
  ) {}

  static find(name: string): Zone | undefined {
    const format = formatOf(name);
    return format && new Zone(format.resolvedOptions().timeZone, format);
  }

  static named(name: string): Zone {
    const zone = Zone.find(check.text('zone', name, check.MAX_LABEL_LENGTH).trim());
    if (!zone) throw new RangeError(`zone must be a time zone such as Europe/Paris, but it is ${quote(name)}`);
    return zone;
  }

  static ofProcess(): Zone {
    return new Zone(Zone.find(Intl.DateTimeFormat().resolvedOptions().timeZone ?? '')?.name ?? '');
  }

  offset(time: number): number {
    if (!this.format) return -60_000 * new Date(time).getTimezoneOffset();
    const [, sign, hours = 0, minutes = 0] = /GMT(\D)(\d+):(\d+)/.exec(this.format.format(time)) ?? [];
    return (sign === '+' ? 60_000 : -60_000) * (60 * Number(hours) + Number(minutes));
  }

  /** Returns the first moment of a day, given as its midnight in UTC. Daylight saving can skip or repeat a midnight. */
  startOf(day: number): number {
    const candidates = [day - DAY_MS, day + DAY_MS].map(near => day - this.offset(near));
    return Math.min(...candidates.filter(time => time + this.offset(time) >= day));
  }
}
