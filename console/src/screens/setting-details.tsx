import { call } from '../api';
import { useLive } from '../live';
import { formatSetting } from '../units';

type Descriptions = Record<string, { description?: string }>;

interface ApiDescription {
  components: { schemas: { AlterTopicBody: { properties: Descriptions } } };
}

let cached: Descriptions | undefined;

/** Looks up topic settings in the node's OpenAPI document, so that the descriptions match its version. */
export function useSettingDescriptions(): (name: string) => string | undefined {
  useLive('setting descriptions', async (signal) => {
    cached ??= (await call<ApiDescription>('openapi/v1.json', { signal })).components.schemas.AlterTopicBody.properties;
  }, 0);
  return (name) => cached?.[name]?.description;
}

/** The value with its unit, followed by the exact number. */
export function SettingValue({ name, value }: { name: string; value?: string | number | boolean }) {
  const formatted = formatSetting(name, value);
  return formatted ? <>{formatted} <span class="muted small">({value})</span></> : <>{String(value)}</>;
}
