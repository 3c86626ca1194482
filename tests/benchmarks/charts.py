"""Draws horizontal bar charts as SVG."""
from dataclasses import dataclass
from html import escape

WIDTH = 780
LABEL_WIDTH = 320
BAR_WIDTH = 370
ROW_HEIGHT = 32
TOP = 48


@dataclass(frozen=True)
class Bar:
    label: str
    low: float
    median: float
    high: float
    text: str
    is_peer: bool = False


def bar_chart(title: str, bars: list[Bar]) -> str:
    """Each bar shows a median and a whisker for the range. The axis starts at zero."""
    height = TOP + ROW_HEIGHT * len(bars) + 12
    scale = BAR_WIDTH / max(bar.high for bar in bars)
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" role="img"',
        '     font-family="system-ui, sans-serif" font-size="13" fill="#1f2328">',
        f"<title>{escape(title)}</title>",
        f'<rect width="{WIDTH}" height="{height}" fill="#fff"/>',  # an opaque background keeps the chart legible in dark themes
        f'<text x="16" y="28" font-size="15" font-weight="600">{escape(title)}</text>',
    ]
    for row, bar in enumerate(bars):
        y = TOP + ROW_HEIGHT * row + ROW_HEIGHT // 2
        low, high = (LABEL_WIDTH + value * scale for value in (bar.low, bar.high))
        color = "#afb8c1" if bar.is_peer else "#54aeff"
        lines += [
            f'<text x="{LABEL_WIDTH - 10}" y="{y + 4}" text-anchor="end">{escape(bar.label)}</text>',
            f'<rect x="{LABEL_WIDTH}" y="{y - 10}" width="{bar.median * scale:.1f}" height="20" fill="{color}"/>',
            f'<path d="M{low:.1f} {y - 4}v8m0 -4H{high:.1f}m0 -4v8" fill="none" stroke="#1f2328"/>',
            f'<text x="{high + 8:.1f}" y="{y + 4}">{escape(bar.text)}</text>',
        ]
    return "\n".join([*lines, "</svg>", ""])
