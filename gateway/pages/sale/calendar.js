/* A file for the buyer's calendar, with an alarm ten minutes before. Loaded when somebody asks. */
export function saveDate(title, sale, time) {
    const stamp = time => new Date(time).toISOString().replace(/[-:]|\.\d+/g, ""), begin = stamp(time)
    const text = title.replace(/[\\;,]/g, "\\$&").replace(/\s+/g, " ")
    const link = document.createElement("a")
    link.href = URL.createObjectURL(new Blob([`BEGIN:VCALENDAR
VERSION:2.0
PRODID:-//holdfast//sale//EN
BEGIN:VEVENT
UID:${begin}-${encodeURIComponent(sale)}
DTSTAMP:${stamp(Date.now())}
DTSTART:${begin}
SUMMARY:${text}
URL:${location.href}
BEGIN:VALARM
ACTION:DISPLAY
DESCRIPTION:${text}
TRIGGER:-PT10M
END:VALARM
END:VEVENT
END:VCALENDAR
`.replaceAll("\n", "\r\n")], { type: "text/calendar" }))
    link.download = "sale.ics"
    link.click()
}
