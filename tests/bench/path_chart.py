"""Draws the CPU time of each process in the results of whole_path.py as SVG."""
import html

import path_tables

WIDTH, NAMES_WIDTH, BAR_WIDTH, ROW_HEIGHT, BAR_HEIGHT = 860, 250, 420, 28, 20
# Processes with the same job have the same color. The colors can be told apart with color blindness.
JOBS = {"HTTPS server": ("#0072b2", ("gateway", "nginx")), "Leader, or Redis": ("#e69f00", ("leader", "Redis")),
        "Followers": ("#56b4e9", ("followers",)), "PostgreSQL and its helpers": ("#009e73", ("PostgreSQL", "worker", "relay"))}


def text(x: float, y: float, words: str, more: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{more}>{html.escape(words)}</text>'


def box(x: float, y: float, width: float, height: float, color: str) -> str:
    return f'<rect x="{x:.1f}" y="{y:.0f}" width="{width:.1f}" height="{height}" fill="{color}"/>'


def bar(y: float, name: str, runs: list[path_tables.Run], scale: float) -> list[str]:
    shapes = [text(NAMES_WIDTH - 10, y + 15, name, ' text-anchor="end"')]
    x, used = float(NAMES_WIDTH), path_tables.processes(runs)
    for color, names in JOBS.values():
        width = scale * sum(used.get(process, 0) for process in names)
        shapes += [box(x, y, width, BAR_HEIGHT, color)] * (width >= 0.1)
        x += width
    total = path_tables.in_parts(runs).partition(" = ")[0]
    return [*shapes, text(x + 8, y + 15, f"{total}; {path_tables.rate(runs)}/s")]


def draw(results: path_tables.Results) -> str:
    shapes, y = [], 10
    for title, (part, names) in path_tables.COMPARED.items():
        contenders = results["parts"][part]
        scale = BAR_WIDTH / max(sum(path_tables.processes(contenders[name]).values()) for name in names)
        shapes.append(text(NAMES_WIDTH, y + 18, f"{title}: CPU time (shorter is better)", ' font-weight="bold"'))
        for name, shown in names.items():
            y += ROW_HEIGHT
            shapes += bar(y, shown, contenders[name], scale)
        y += ROW_HEIGHT + 8
    for number, (job, (color, _)) in enumerate(JOBS.items()):
        shapes += [box(NAMES_WIDTH + 130 * number, y + 4, 12, 12, color), text(NAMES_WIDTH + 130 * number + 17, y + 15, job)]
    height = y + ROW_HEIGHT
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
                      'font-family="sans-serif" font-size="13" fill="#1a1a1a">', box(0, 0, WIDTH, height, "#fff"),
                      *shapes, "</svg>\n"])
