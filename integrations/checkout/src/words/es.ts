import type { Words } from "./en.js"
import { formatDuration } from "./format.js"

export const es: Words = {
    page: {
        signIn: "Iniciar sesión",
        intro: "Escriba su dirección de correo. Le enviaremos un enlace para iniciar sesión.",
        email: "Correo electrónico",
        send: "Enviar el enlace",
        continueAs: email => `Continuar como ${email}`,
        otherAddress: "O inicie sesión con otra dirección.",
        sentTitle: "Revise su correo",
        sent: email => `Estamos enviando un enlace a ${email}. Si no llega, revise la carpeta de spam.`,
        membersOnly: "Solo reciben un enlace las direcciones que figuran en la lista de la tienda.",
        badAddress: "Esta dirección de correo no es válida.",
        badCaptcha: "Complete la comprobación y vuelva a intentarlo.",
        tooMany: "Se han solicitado demasiados enlaces. Use el último o inténtelo más tarde.",
        linkUsed: "Este enlace ha caducado o ya se ha usado.",
        linkAdvice: "Abra el enlace completo del correo o solicite uno nuevo en la página de inicio de sesión.",
        notFound: "Esta página no existe. Compruebe el enlace.",
        payEnded: "Este enlace de pago ya no es válido. Vuelva a la venta.",
        failed: "Algo ha fallado. Vuelva a intentarlo en un momento.",
        tryAgain: "Reintentar",
        signOut: "Cerrar sesión",
        sentWait: time =>
            `Muchas personas están iniciando sesión. Su correo tardará cerca de ${time}. No hace falta pedirlo de nuevo.`,
        busyNetwork: "Hay demasiados inicios de sesión desde su red. Use otra, como los datos móviles, o inténtelo más tarde.",
        payWaitTitle: "Estamos preparando su página de pago",
        payWait: seconds =>
            `Su pedido sigue reservado. Esta página continuará sola en cerca de ${formatDuration("es", seconds)}.`,
        toSale: "Ir a la venta",
        help: "Ayuda",
        terms: "Condiciones",
        staff: "Página del personal",
        privacy: "Privacidad",
        imprint: "Aviso legal",
    },
    order: {
        heading: id => `Pedido ${id}`,
        colon: ": ",
        delivery: "Envío",
        tax: "Impuestos",
        discount: "Descuento",
        total: "Total",
        address: "Dirección de entrega",
        payBy: time => `Su pedido está reservado hasta el ${time}.`,
        pay: "Pagar ahora",
        view: "Ver el pedido",
        refunded: "Reembolsado",
        ended: "Este pedido ya no está activo.",
        carrier: "Transportista",
        tracking: "Número de seguimiento",
    },
    mail: {
        private: "No reenvíe este correo. Quien tenga el enlace puede iniciar sesión en su nombre.",
        signIn: {
            subject: sale => `Inicio de sesión: ${sale}`,
            text: minutes => `Abra este enlace para iniciar sesión. Sirve una sola vez, durante ${minutes} minutos.`,
            notYou: "Si no lo ha solicitado, puede ignorar este correo.",
        },
        turn: {
            subject: sale => `Es su turno: ${sale}`,
            text: time => `Su pedido está reservado hasta el ${time}. Abra este enlace para pagar:`,
        },
        receipt: {
            subject: sale => `Su recibo: ${sale}`,
            text: "Gracias. Su pedido está pagado.",
            link: "Puede ver su pedido aquí:",
        },
        shipped: {
            subject: sale => `Su pedido ha sido enviado: ${sale}`,
            text: id => `Hemos enviado un paquete del pedido ${id}.`,
        },
        exchanged: {
            subject: sale => `Su nuevo pedido: ${sale}`,
            text: "Su cambio está confirmado. Este pedido sustituye al anterior.",
            received: "Se le ha transferido este pedido. Ya está pagado.",
        },
        handedOver: {
            subject: sale => `Su pedido ha sido transferido: ${sale}`,
            text: id => `El pedido ${id} se ha transferido a otra persona.`,
        },
        expired: {
            subject: sale => `Su reserva ha caducado: ${sale}`,
            text: id => `No recibimos a tiempo el pago del pedido ${id}, por lo que ya no está reservado.`,
            link: "Aquí puede ver si quedan unidades:",
        },
        refunded: {
            subject: sale => `Su reembolso: ${sale}`,
            notAccepted: "No pudimos aceptar un pago suyo porque el pedido ya había finalizado, cambiado o se había pagado.",
            text: (amount, id) => `Hemos reembolsado ${amount} del pedido ${id}. Puede tardar diez días hábiles en llegar.`,
        },
        notDrawn: {
            subject: sale => `No ha salido en el sorteo: ${sale}`,
            text: "Lo sentimos, su participación no ha resultado elegida. No se le ha cobrado nada.",
            waiting: "Si un ganador no paga, aún puede llegar su turno. En ese caso volveremos a escribirle.",
        },
    },
}
